import { UserError } from '../../base/user-error.ts';
import type { HostPort } from '../server/listen.ts';

/** Parses `host:port`. Throws a `UserError` for any other input. */
export function parseAddress(text: string): HostPort {
  const [, host = '', port = ''] = /^\[?([^\]]+?)\]?:(\d{1,5})$/.exec(text) ?? [];
  if (host === '' || Number(port) > 65_535)
    throw new UserError(
      `Invalid address "${text}".`,
      'Expected host:port, such as 127.0.0.1:7001.',
    );
  return { host, port: Number(port) };
}
