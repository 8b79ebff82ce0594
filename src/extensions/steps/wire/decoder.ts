/** The interface of the decoders, which only label the bytes of a connection. A wrong label cannot corrupt the stream. */

export interface Request {
  /** The request with its parameters, of which those under secret names are masked. */
  readonly text: string;
  /** The request without its parameters. It is the same for every key. */
  readonly shape: string;
  /** A `control` request, such as a login or a heartbeat, is no step. It has no text, so that no login is recorded. */
  readonly kind: 'read' | 'write' | 'rollback' | 'commit' | 'control';
}

export interface Reply {
  readonly text: string;
  readonly isError?: boolean;
  readonly inTransaction?: boolean;
  /** It is set if the kinds of the requests do not show this, as when a commit is answered with a rollback. */
  readonly isDurable?: boolean;
}

/** Each method returns the messages that a chunk completes, and may throw. Every request gets one reply, in order. */
export interface Decoder {
  request(chunk: Buffer): Request[];
  reply(chunk: Buffer): Reply[];
}

export const CONTROL: Request = { text: '', shape: '', kind: 'control' };

/** Longer texts are cut before they are examined. */
export const MAX_TEXT_LENGTH = 4096;

/** Thrown once a connection has switched to TLS. */
export class Encrypted extends Error {}

/** Replaces the words that contain a digit, which include the keys and ids of a run. */
export function blankNumbers(text: string): string {
  return text.replaceAll(/[\w-]+/g, (word) => (/\d/.test(word) ? '?' : word));
}

/** Returns bytes as text if they are that, and otherwise their number. */
export function describeBytes(bytes: Uint8Array): string {
  const text = Buffer.from(bytes.subarray(0, MAX_TEXT_LENGTH)).toString();
  return /[^\P{Cc}\s]|\ufffd./u.test(text) ? `<${bytes.length} bytes>` : text;
}

/** Combines the requests that a client sends at once. */
export function joinRequests(requests: readonly Request[]): Request {
  const steps = requests.filter(({ kind }) => kind !== 'control');
  const join = (field: 'text' | 'shape'): string =>
    steps
      .map((step) => step[field])
      .join('; ')
      .slice(0, MAX_TEXT_LENGTH);
  const kinds = ['write', 'commit', 'rollback', 'read'] as const;
  const kind = kinds.find((each) => steps.some((step) => step.kind === each));
  return kind === undefined ? CONTROL : { text: join('text'), shape: join('shape'), kind };
}
