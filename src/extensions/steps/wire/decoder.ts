/** The interface of the decoders, which only label the bytes of a connection. A wrong label cannot corrupt the stream. */

export interface Request {
  /** The request with its parameters, of which those under secret names are masked. */
  readonly text: string;
  /** The request without its parameters. It is the same for every key. */
  readonly shape: string;
  /** A `control` request, such as a login or a heartbeat, is no step. It has no text, so that no login is recorded. */
  readonly kind: 'read' | 'write' | 'begin' | 'rollback' | 'commit' | 'control';
  /** Whether the server sends no reply to it. */
  readonly isOneWay?: boolean;
}

export interface Reply {
  readonly text: string;
  readonly isError?: boolean;
  /** Whether it reports a serialization failure, a deadlock, or a lock that was not granted in time. */
  readonly isConflict?: true;
  /** Whether it shows that nothing was returned or changed, as a null or a count of zero rows does. */
  readonly isEmpty?: boolean;
  /** Whether a body follows the part that has been decoded. */
  readonly hasBody?: boolean;
  /** Whether it may end with the connection, so that a client cannot distinguish a truncated reply from a complete one. */
  readonly isUndelimited?: boolean;
  readonly inTransaction?: boolean;
  /** It is set if the kinds of the requests do not show this, as when a commit is answered with a rollback. */
  readonly isDurable?: boolean;
  /** The request that it answers. The default is the oldest one without a reply. */
  readonly request?: Request;
}

/** A message that the server sends without a request, such as a delivery to a consumer. */
export interface Push {
  readonly pushed: Request;
}

/** Each method returns the messages that a chunk completes, and may throw. A request gets one reply unless it is one-way. */
export interface Decoder {
  /** Whether the last chunk overlaps the connection's set-up. Only protocols that can pipeline it with steps need this. */
  readonly isInHandshake?: boolean;
  request(chunk: Buffer): Request[];
  reply(chunk: Buffer): (Reply | Push)[];
}

export const CONTROL: Request = { text: '', shape: '', kind: 'control' };

/** Longer texts are cut before they are examined. */
export const MAX_TEXT_LENGTH = 4096;

/** Thrown once a connection has switched to TLS. */
export class Encrypted extends Error {}

/** Replaces the words that contain a digit or look random, which include the keys and ids of a run. */
export function blankIds(text: string): string {
  return text.replaceAll(/[\w-]+/g, (word) => (/\d/.test(word) || looksRandom(word) ? '?' : word));
}

/** A random id may happen to lack digits. It then has more capitals than a name in camel case, or is hexadecimal. */
function looksRandom(word: string): boolean {
  const capitals = word.replaceAll(/[^A-Z]/g, '').length;
  const isMixedCase = /[a-z]/.test(word) && capitals > word.length / 4;
  return (word.length >= 10 && isMixedCase) || /^[a-f]{8,}$/i.test(word);
}

/** Returns bytes as text if they are that, and otherwise their number. */
export function describeBytes(bytes: Uint8Array, length = bytes.length): string {
  const text = Buffer.from(bytes.subarray(0, MAX_TEXT_LENGTH)).toString();
  return /[^\P{Cc}\s]|\ufffd./u.test(text) ? `<${length} bytes>` : text;
}

/** Combines the requests that a client sends at once. The shape of a batch does not depend on its length. */
export function joinRequests(requests: readonly Request[]): Request {
  const steps = requests.filter(({ kind }) => kind !== 'control');
  const text = steps
    .map((step) => step.text)
    .join('; ')
    .slice(0, MAX_TEXT_LENGTH);
  const shape = [...new Set(steps.map((step) => step.shape))].join('; ').slice(0, MAX_TEXT_LENGTH);
  const kinds = ['write', 'commit', 'rollback', 'read', 'begin'] as const;
  const kind = kinds.find((each) => steps.some((step) => step.kind === each));
  return kind === undefined ? CONTROL : { text, shape, kind };
}
