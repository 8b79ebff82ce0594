/**
 * Decides which requests are answered. Even when the server listens on loopback only, any page in the user's browser
 * can send requests to it. But such a page cannot choose the headers `Host` (after DNS rebinding it is the page's own
 * name), `Origin` and `Sec-Fetch-Site`.
 */
import { isIP } from 'node:net';

/** True: the host is localhost or an IP address. After DNS rebinding it would be the name of the foreign page. */
function isOurs(host: string): boolean {
  const name = host.replace(/:\d+$/, '');
  return name === 'localhost' || isIP(name.replace(/^\[(.*)\]$/, '$1')) > 0;
}

/** Why a request is refused; undefined: it is allowed. */
export function refusal(request: Request): string | undefined {
  const { method, headers } = request;
  const host = headers.get('host') ?? '';
  if (!isOurs(host))
    return `This server answers to localhost and to addresses such as 127.0.0.1, not to ${host || 'a request without a host'}.`;
  const origin = headers.get('origin');
  const writes = method !== 'GET' && method !== 'HEAD';
  if (origin === null ? writes : origin !== `http://${host}`)
    return 'A page from elsewhere may not ask this server.';
  const site = headers.get('sec-fetch-site') ?? 'none';
  // Other sites may link to our pages, but use nothing else of ours.
  const opened =
    headers.get('sec-fetch-mode') === 'navigate' && headers.get('sec-fetch-dest') === 'document';
  return site === 'same-origin' || site === 'none' || (opened && !writes)
    ? undefined
    : 'A page from elsewhere may not ask this server.';
}

/**
 * Sent with every response: other sites can neither frame nor read it, it is not cached, and links to other sites send
 * no referrer. The policy cannot be `no-referrer`, under which browsers submit our own forms with `Origin: null`.
 */
export const GUARDING_HEADERS: Readonly<Record<string, string>> = {
  'cache-control': 'no-store',
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'same-origin',
  'x-content-type-options': 'nosniff',
  'x-frame-options': 'DENY',
};

/**
 * For files of runs, which anybody may have written: their scripts run, but in a sandbox from which they reach
 * neither this server nor the network.
 */
export const FILE_POLICY =
  "sandbox allow-scripts allow-downloads; default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline' 'self'; img-src data: 'self'";
