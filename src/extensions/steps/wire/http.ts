/** Labels HTTP/1 by the first lines of its messages. Headers and bodies are never recorded. */
import {
  blankNumbers,
  type Decoder,
  MAX_TEXT_LENGTH,
  type Reply,
  type Request,
} from './decoder.ts';
import { maskMembers } from './masking.ts';

const REQUEST_LINE = /^([A-Z]{3,10}) (\S+) HTTP\/1\.[01]\r\n/;
const SWITCHING_PROTOCOLS = 101;

export function startsHttp(chunk: Buffer): boolean {
  return REQUEST_LINE.test(chunk.toString('latin1', 0, MAX_TEXT_LENGTH));
}

/** A client waits for each response before its next request, so every message starts a chunk. */
export class HttpDecoder implements Decoder {
  request(chunk: Buffer): Request[] {
    const [, method, target] =
      REQUEST_LINE.exec(chunk.toString('latin1', 0, MAX_TEXT_LENGTH)) ?? [];
    if (method === undefined || target === undefined) return [];
    return [
      {
        text: `${method} ${maskMembers(target)}`,
        shape: `${method} ${blankNumbers(target.replace(/\?.*/, ''))}`,
        kind: method === 'GET' || method === 'HEAD' ? 'read' : 'write',
      },
    ];
  }

  reply(chunk: Buffer): Reply[] {
    const status = Number(/^HTTP\/1\.[01] (\d{3})/.exec(chunk.toString('latin1', 0, 12))?.[1]);
    if (status === SWITCHING_PROTOCOLS) throw new Error('the connection has another protocol');
    return status >= 200 ? [{ text: String(status), isError: status >= 400 }] : [];
  }
}
