/** The content security policy of generated pages. */
import { createHash } from 'node:crypto';

/**
 * Returns a Content-Security-Policy that allows one script and no requests. With `served`, it allows requests to the
 * page's own server.
 */
export function buildPolicy(script: string, served = false): string {
  const digest = createHash('sha256').update(script).digest('base64');
  const directives = served
    ? "img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'self'"
    : "img-src data:; base-uri 'none'; form-action 'none'";
  return `default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-${digest}'; ${directives}`;
}
