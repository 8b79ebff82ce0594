/** Decodes the commands and replies of Redis. */
import { createHash } from 'node:crypto';
import { MASK } from '../../../base/secrets.ts';
import {
  blankIds,
  CONTROL,
  type Decoder,
  describeBytes,
  MAX_TEXT_LENGTH,
  type Push,
  type Reply,
  type Request,
} from './decoder.ts';
import { isSensitiveName, maskIds, maskMembers } from './masking.ts';
import { type RespMessage, RespReader, type RespValue } from './resp-reader.ts';

const CONTROLS =
  /^(?:HELLO|AUTH|ACL|CONFIG|MIGRATE|INFO|CLIENT|SELECT|PING|QUIT|RESET|SENTINEL|CLUSTER|COMMAND|SCRIPT|FUNCTION|TIME|MULTI|READONLY|ASKING|ROLE|[PS]?(?:UN)?SUBSCRIBE)$/;
const READS =
  /^(?:[HM]?GET|HMGET|HGETALL|H?EXISTS|H?KEYS|HVALS|P?TTL|TYPE|[HLX]LEN|STRLEN|LINDEX|LPOS|[LXZ](?:REV)?RANGE\w*|SM?ISMEMBER|SMEMBERS|[SZ](?:DIFF|INTER|UNION)|[SZ]RANDMEMBER|PFCOUNT|BITCOUNT|GETBIT|[SZ]CARD|ZM?SCORE|ZCOUNT|Z(?:REV)?RANK|GETRANGE|DBSIZE|XPENDING|XINFO|[HSZ]?SCAN|XREAD|(?:UN)?WATCH|WAIT|\w+_RO)$/;
const HANDSHAKE = /^(?:HELLO|AUTH|INFO|CLIENT|SELECT|READONLY|[PS]?SUBSCRIBE)$/;
const PUBLICATION = /^[ps]?message$/;
const CONFIRMATION = /^[ps]?(?:un)?subscribe$/;
/** After these commands, the replies no longer correspond to the requests. */
const UNPAIRED = /^(?:MONITOR|P?SYNC|CLIENT REPLY)\b/i;
/** The commands that set an expiry. The first argument after the key is the lifetime in the second group. */
const EXPIRING = /^(?:SET|GETEX|(P?SETEX|P?EXPIRE(?:AT)?))$/;
const LIFETIME_OPTION = /^[EP]X(?:AT)?$/i;
const FLAG = /^(?:[NX]X|[GL]T|GET|KEEPTTL|PERSIST)$/i;
const MAX_KEYS = 2;
const MAX_SCRIPTS = 1000;

/** The first line of each script's leading comment, by its SHA-1. A script is sent only once, on any connection. */
const scriptTitles = new Map<string, string>();

interface Command {
  readonly name: string;
  readonly isControl: boolean;
  /** Whether its reply may contain a secret. */
  readonly isPrivate: boolean;
  readonly inTransaction: boolean;
}

export function startsRedis(start: Buffer): boolean | undefined {
  const text = start.toString('latin1', 0, 12);
  return /^\*\d{0,9}\r?$/.test(text) ? undefined : /^\*\d+\r\n/.test(text);
}

export class RedisDecoder implements Decoder {
  isInHandshake = false;
  readonly #requests = new RespReader();
  readonly #replies = new RespReader();
  readonly #unanswered: Command[] = [];
  /** The reply to EXEC contains those of all queued commands. */
  #transaction: { isPrivate: boolean } | undefined;
  /** The number of subscriptions, once there has been one in RESP2. */
  #subscriptions: number | undefined;

  request(chunk: Buffer): Request[] {
    const requests = this.#requests.read(chunk).map(({ type, values }) => {
      const [first, ...words] = values.map(formatValue);
      if (type !== '*' || first === undefined || UNPAIRED.test(`${first} ${words[0]}`))
        throw new Error('the command has no single reply');
      const name = first.toUpperCase();
      // A client may load a script in advance, and from then on send only its hash.
      if (name === 'SCRIPT' && /^load$/i.test(words[0] ?? '')) registerScript('EVAL', values[2]);
      const isControl = CONTROLS.test(name);
      // The reply to HVALS lacks the names of the fields, by which a secret would be recognized.
      this.#enqueue(name, isControl, isControl || name === 'HVALS' || words.some(isSensitiveKey));
      return isControl ? CONTROL : labelCommand(name, words, values[1]);
    });
    this.#noteHandshake();
    return requests;
  }

  reply(chunk: Buffer): (Reply | Push)[] {
    this.#noteHandshake();
    return this.#replies.read(chunk).flatMap<Reply | Push>((message) => {
      if (this.#isUnsolicited(message)) return labelPublication(message);
      const command = this.#unanswered.shift();
      if (command === undefined) return [];
      const { name, isControl, isPrivate, inTransaction } = command;
      if (name === 'RESET') this.#subscriptions = undefined;
      // EXEC returns a null if a watched key has changed.
      const isAborted = name === 'RESET' || (name === 'EXEC' && message.type === '_');
      return {
        text: isControl ? '' : formatReply(message, isPrivate),
        isError: '-!'.includes(message.type),
        isEmpty: message.values.every(({ type }) => type === '_'),
        inTransaction,
        ...(isAborted && { isDurable: false }),
        ...(isAborted && name === 'EXEC' && { isConflict: true }),
      };
    });
  }

  #noteHandshake(): void {
    this.isInHandshake = HANDSHAKE.test(this.#unanswered[0]?.name ?? '');
  }

  #enqueue(name: string, isControl: boolean, isPrivate: boolean): void {
    const transaction = this.#transaction;
    if (transaction !== undefined) transaction.isPrivate ||= isPrivate;
    if (name === 'MULTI') this.#transaction ??= { isPrivate: false };
    if (['EXEC', 'DISCARD', 'RESET'].includes(name)) this.#transaction = undefined;
    this.#unanswered.push({
      name,
      isControl,
      isPrivate: transaction?.isPrivate ?? isPrivate,
      inTransaction: this.#transaction !== undefined,
    });
  }

  /** A subscription is confirmed once for each channel, and the first confirmation counts as its reply. */
  #isUnsolicited({ type, values }: RespMessage): boolean {
    if (type !== '*' && type !== '>') return false;
    const word = values[0]?.bytes.toString('latin1', 0, 16) ?? '';
    if (!CONFIRMATION.test(word) || values[2]?.type !== ':')
      return type === '>' || ((this.#subscriptions ?? 0) > 0 && PUBLICATION.test(word));
    const isReply = this.#unanswered[0]?.name === word.toUpperCase();
    if (type === '*' && (isReply || this.#subscriptions !== undefined))
      this.#subscriptions = Number(values[2].bytes.toString());
    return !isReply && (type === '>' || this.#subscriptions !== undefined);
  }
}

/** The other unsolicited messages, such as the invalidations of a client's cache, are no steps. */
function labelPublication({ values }: RespMessage): Push[] {
  const [name = '', ...words] = values.map(formatValue);
  return PUBLICATION.test(name) ? [{ pushed: labelCommand(name, words, undefined) }] : [];
}

function labelCommand(
  name: string,
  words: readonly string[],
  script: RespValue | undefined,
): Request {
  const kind =
    name === 'EXEC'
      ? 'commit'
      : name === 'DISCARD'
        ? 'rollback'
        : READS.test(name)
          ? 'read'
          : 'write';
  if (!name.startsWith('EVAL')) {
    const masked = maskWords(words).map((word, i) =>
      isOption(name, words, i) ? (words[i] as string) : word,
    );
    const shape = blankIds([name, ...masked.slice(0, 1)].join(' '));
    return { kind, shape, text: joinWords([name, ...masked]) };
  }
  const [, count = '0', ...rest] = words;
  const masked = maskWords(rest);
  const keys = masked.splice(0, Number(count));
  const shown = keys.length > MAX_KEYS ? [...keys.slice(0, 1), '…'] : keys;
  const sha = registerScript(name, script);
  // A title cannot be the shape, because scripts may share one and it is unknown until the source has been sent.
  const id = `script ${sha.slice(0, 7)}`;
  const text = joinWords([`EVAL <${scriptTitles.get(sha) ?? id}>`, ...shown, ...masked]);
  return { kind, shape: `EVAL <${id}>`, text };
}

/** Returns the SHA-1 of a script for both EVAL and EVALSHA, because a client alternates between them. */
function registerScript(command: string, script: RespValue | undefined): string {
  const bytes = script?.bytes ?? Buffer.alloc(0);
  const isSource = !command.startsWith('EVALSHA');
  const sha = isSource
    ? createHash('sha1').update(bytes).digest('hex')
    : bytes.toString('latin1', 0, 40).toLowerCase();
  const [, title] =
    /^\s*--(?:\[\[)?\s*([A-Za-z][\w ]{2,30}\w\b)/.exec(bytes.toString('latin1', 0, 200)) ?? [];
  if (isSource && title !== undefined && scriptTitles.size < MAX_SCRIPTS)
    scriptTitles.set(sha, title.trim());
  return sha;
}

function isSensitiveKey(word: string): boolean {
  return word.length < 200 && !/[\s{"]/.test(word) && word.split(':').some(isSensitiveName);
}

/** The rest of a key such as `session:…` is a secret, and so are the values that follow it or a field such as `password`. */
function maskWords(words: readonly string[]): string[] {
  let isMasking = false;
  return words.map((word) => {
    if (isMasking) return MASK;
    if (!isSensitiveKey(word)) return maskMembers(word);
    isMasking = true;
    const parts = word.split(':');
    const at = parts.findIndex(isSensitiveName);
    const name = maskIds(maskMembers(parts[at] as string));
    return [...parts.slice(0, at), name, ...(at + 1 < parts.length ? [MASK] : [])].join(':');
  });
}

/** An option or a lifetime is no secret, and may be what decides a race. */
function isOption(name: string, words: readonly string[], at: number): boolean {
  const match = EXPIRING.exec(name);
  const isValue = name.includes('SET') && at === (name === 'SET' ? 1 : 2);
  if (match === null || at === 0 || isValue) return false;
  const word = words[at] as string;
  // The value of a SET may resemble an option.
  const previous = name === 'SET' && at === 2 ? '' : (words[at - 1] as string);
  const isLifetime = match[1] === undefined ? LIFETIME_OPTION.test(previous) : at === 1;
  return isLifetime ? /^-?\d+$/.test(word) : LIFETIME_OPTION.test(word) || FLAG.test(word);
}

function joinWords(words: readonly string[]): string {
  return words.join(' ').slice(0, MAX_TEXT_LENGTH);
}

function formatReply({ isAggregate, values }: RespMessage, isPrivate: boolean): string {
  const words = values.map(isPrivate ? formatPrivateValue : formatValue);
  return isAggregate ? `[${joinWords(maskWords(words))}]` : maskMembers(words.join());
}

/** The message of an error may quote the arguments, so only its code is shown. */
function formatPrivateValue(value: RespValue): string {
  if ('-!'.includes(value.type)) return formatValue(value).split(' ', 2).join(' ');
  return '+:_#'.includes(value.type) ? formatValue(value) : MASK;
}

function formatValue({ type, bytes }: RespValue): string {
  if (type === '_') return 'nil';
  return '-!'.includes(type) ? `error: ${describeBytes(bytes)}` : describeBytes(bytes);
}
