/** Labels HTTP/1 by the first lines of its messages. Headers and bodies are never recorded. */
import { blankIds, type Decoder, MAX_TEXT_LENGTH, type Reply, type Request } from './decoder.ts';
import { isSensitiveName, maskIds, maskMembers } from './masking.ts';
import { measureLine, MessageReader } from './message-reader.ts';

const REQUEST_STARTS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'].flatMap(
  (method) => [`${method} /`, `${method} http://`],
);
const REQUEST_LINE = /^([A-Z-]{3,16}) (\S+) HTTP\/1\.[01]$/;
const STATUS_LINE = /^HTTP\/1\.[01] (\d{3})/;
const SWITCHING_PROTOCOLS = 101;
const WITHOUT_BODY = [204, 304];

export function startsHttp(start: Buffer): boolean | undefined {
  const text = start.toString('latin1', 0, 16);
  if (REQUEST_STARTS.some((each) => text.startsWith(each))) return true;
  return REQUEST_STARTS.some((each) => each.startsWith(text)) ? undefined : false;
}

/** A message is reported at the end of its headers, because its recipient may act without waiting for the body. */
export class HttpDecoder implements Decoder {
  readonly #requests = new HeadReader();
  readonly #replies = new HeadReader();
  readonly #unansweredMethods: string[] = [];

  request(chunk: Buffer): Request[] {
    return this.#requests.read(chunk, (head) => {
      const [, method, target] = REQUEST_LINE.exec(head.line) ?? [];
      if (method === undefined || target === undefined) throw new Error('not a request');
      this.#unansweredMethods.push(method);
      head.body ??= 0;
      const text = `${method} ${maskTarget(target.slice(0, MAX_TEXT_LENGTH))}`;
      const kind = ['GET', 'HEAD', 'OPTIONS'].includes(method) ? 'read' : 'write';
      return [{ text, shape: blankIds(text.replace(/\?.*/, '')), kind }];
    });
  }

  reply(chunk: Buffer): Reply[] {
    return this.#replies.read(chunk, (head) => {
      const status = Number(STATUS_LINE.exec(head.line)?.[1]);
      if (Number.isNaN(status) || status === SWITCHING_PROTOCOLS)
        throw new Error('the connection has another protocol');
      const isInterim = status < 200;
      if (isInterim || this.#unansweredMethods.shift() === 'HEAD' || WITHOUT_BODY.includes(status))
        head.body = 0;
      const reply = { text: String(status), isError: status >= 400 };
      if (head.body === 0) return isInterim ? [] : [reply];
      return [{ ...reply, hasBody: true, isUndelimited: head.body === undefined }];
    });
  }
}

/** The segment after one such as `sessions` is often a secret. */
function maskTarget(target: string): string {
  const segments = maskMembers(target).split('/');
  return segments
    .map((segment, i) => (isSensitiveName(segments[i - 1] ?? '') ? maskIds(segment) : segment))
    .join('/');
}

interface Head {
  readonly line: string;
  /** The length of the body. Without one, the body ends with the connection. */
  body?: number | 'chunked';
}

/** Reads the heads of the messages in one direction, and skips their bodies. */
class HeadReader {
  readonly #reader = new MessageReader();
  #head: Head | undefined;
  #part: 'head' | 'chunks' | 'trailers' = 'head';
  #bytesToSkip = 0;

  /** `take` may correct the length of the body. */
  read<T>(chunk: Buffer, take: (head: Head) => T[]): T[] {
    const measure = (start: Buffer): number | undefined =>
      this.#bytesToSkip > 0 ? Math.min(this.#bytesToSkip, start.length) : measureLine(start);
    return this.#reader.read(chunk, measure, (bytes) => {
      if (this.#bytesToSkip === 0) return this.#takeLine(bytes.toString('latin1').trimEnd(), take);
      this.#bytesToSkip -= bytes.length;
      return [];
    });
  }

  #takeLine<T>(line: string, take: (head: Head) => T[]): T[] {
    const head = this.#head;
    if (this.#part !== 'head') this.#takeChunkedLine(line);
    else if (head === undefined) this.#head = line === '' ? undefined : { line };
    else if (/^transfer-encoding:.*chunked$/i.test(line)) head.body = 'chunked';
    else if (/^content-length:\s*\d+$/i.test(line)) head.body ??= Number(line.split(':')[1]);
    else if (line === '') {
      const results = take(head);
      this.#head = undefined;
      if (head.body === 'chunked') this.#part = 'chunks';
      else this.#bytesToSkip = head.body ?? Infinity;
      return results;
    }
    return [];
  }

  #takeChunkedLine(line: string): void {
    if (this.#part === 'trailers') {
      if (line === '') this.#part = 'head';
      return;
    }
    const size = Number.parseInt(line, 16);
    if (!(size >= 0)) throw new RangeError('invalid chunk size');
    if (size === 0) this.#part = 'trailers';
    else this.#bytesToSkip = size + '\r\n'.length;
  }
}
