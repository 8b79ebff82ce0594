/**
 * Wraps a body in a self-contained page that loads nothing from the network. Its content security policy allows only
 * its own script, whatever a history contains.
 */
import { redactReport } from '../../base/secrets.ts';
import { type Html, html, trusted } from './html.ts';
import { PAGE_SCRIPT } from './page-script.ts';
import { PAGE_STYLE } from './page-style.ts';
import { buildPolicy } from './policy.ts';

/** The options that differ between the generated HTML pages. */
export interface PageOptions {
  /** JavaScript source that replaces the default report script. */
  readonly script?: string;
  /** CSS that is appended to the default style sheet. */
  readonly style?: string;
  /** Whether the page may send requests to the server that served it. */
  readonly served?: boolean;
}

/** Returns a complete HTML document. */
export function page(
  title: string,
  body: Html,
  { script = PAGE_SCRIPT, style = '', served = false }: PageOptions = {},
): string {
  return html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta http-equiv="Content-Security-Policy" content="${buildPolicy(script, served)}" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta name="generator" content="hermes" />
        <title>${redactReport(title)}</title>
        ${trusted(`<style>${PAGE_STYLE}${style}</style>`)}
      </head>
      <body>
        <main>${trusted(redactReport(body.text))}</main>
        ${trusted(`<script>${script}</script>`)}
      </body>
    </html> `.text;
}
