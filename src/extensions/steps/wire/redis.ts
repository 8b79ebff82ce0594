/** Decodes the commands and replies of Redis. */
import { createHash } from 'node:crypto';
import { MASK } from '../../../base/secrets.ts';
import { type Reply as Value, ReplyParser } from '../../../cluster/wire/resp.ts';
import {
  blankNumbers,
  CONTROL,
  type Decoder,
  describeBytes,
  type Reply,
  type Request,
} from './decoder.ts';
import { isSensitiveName, maskMembers } from './masking.ts';

const CONTROLS =
  /^(?:HELLO|AUTH|ACL|CONFIG|MIGRATE|INFO|CLIENT|SELECT|PING|QUIT|RESET|SENTINEL|CLUSTER|COMMAND|SCRIPT|FUNCTION|TIME|MULTI)$/;
const READS =
  /^(?:[HM]?GET|HMGET|HGETALL|H?EXISTS|H?KEYS|HVALS|P?TTL|TYPE|[HLX]LEN|STRLEN|LINDEX|LPOS|[LXZ](?:REV)?RANGE\w*|SM?ISMEMBER|SMEMBERS|[SZ]CARD|ZSCORE|ZCOUNT|ZRANK|[HSZ]?SCAN|XREAD|(?:UN)?WATCH|WAIT|\w+_RO)$/;
const SUBSCRIPTION = /^(?:[PS]?SUBSCRIBE|MONITOR)$/;
const MAX_WORDS = 40;
const MAX_KEYS = 2;
const MAX_SCRIPTS = 1000;

/** The first line of each script's leading comment, by its SHA-1. A script is sent only once, on any connection. */
const scriptTitles = new Map<string, string>();

export class RedisDecoder implements Decoder {
  readonly #requests = new ReplyParser();
  readonly #replies = new ReplyParser();
  /** For each unanswered command, whether its reply may be shown. */
  readonly #unanswered: boolean[] = [];
  #inTransaction = false;
  /** The messages of a subscriber answer no command. */
  #isSubscribed = false;

  request(chunk: Buffer): Request[] {
    if (this.#isSubscribed) return [];
    return readAll(this.#requests, chunk).flatMap((command) => {
      if (command.type !== 'array') throw new Error('not a command');
      const [first = '', ...words] = command.items.slice(0, MAX_WORDS).map(formatValue);
      const name = first.toUpperCase();
      this.#isSubscribed ||= SUBSCRIPTION.test(name);
      if (this.#isSubscribed) return [];
      if (name === 'MULTI') this.#inTransaction = true;
      if (name === 'EXEC' || name === 'DISCARD') this.#inTransaction = false;
      const request = CONTROLS.test(name) ? CONTROL : labelCommand(name, words, command.items[1]);
      this.#unanswered.push(request.kind !== 'control' && !words.some(isSensitiveKey));
      return [request];
    });
  }

  reply(chunk: Buffer): Reply[] {
    if (this.#isSubscribed && this.#unanswered.length === 0) return [];
    const replies = readAll(this.#replies, chunk).filter(({ type }) => type !== 'push');
    return replies.slice(0, this.#unanswered.length).map((reply) => ({
      text:
        this.#unanswered.shift() || reply.type === 'integer' || reply.type === 'null'
          ? formatReply(reply)
          : MASK,
      isError: reply.type === 'error',
      inTransaction: this.#inTransaction,
    }));
  }
}

function readAll(parser: ReplyParser, chunk: Buffer): Value[] {
  parser.push(chunk);
  const values: Value[] = [];
  for (let value = parser.next(); value !== undefined; value = parser.next()) values.push(value);
  return values;
}

function labelCommand(name: string, words: readonly string[], script: Value | undefined): Request {
  const kind =
    name === 'EXEC'
      ? 'commit'
      : name === 'DISCARD'
        ? 'rollback'
        : READS.test(name)
          ? 'read'
          : 'write';
  if (!name.startsWith('EVAL')) {
    const masked = maskWords(words);
    const shape = blankNumbers([name, ...masked.slice(0, 1)].join(' '));
    return { kind, shape, text: [name, ...masked].join(' ') };
  }
  const [, count = '0', ...rest] = words;
  const masked = maskWords(rest);
  const keys = masked.splice(0, Number(count));
  const shown = keys.length > MAX_KEYS ? [...keys.slice(0, 1), '…'] : keys;
  const head = `EVAL <${nameScript(name, script)}>`;
  return { kind, shape: head, text: [head, ...shown, ...masked].join(' ') };
}

/** EVAL and EVALSHA of one script get the same name, because a client alternates between them. */
function nameScript(command: string, script: Value | undefined): string {
  const bytes = Buffer.from(script?.type === 'bulk' ? script.value : []);
  const isSource = !command.startsWith('EVALSHA');
  const sha = isSource
    ? createHash('sha1').update(bytes).digest('hex')
    : bytes.toString('latin1', 0, 40);
  const [, title] =
    /^\s*--(?:\[\[)?\s*([A-Za-z][\w ]{2,30}\w\b)/.exec(bytes.toString('latin1', 0, 200)) ?? [];
  if (isSource && title !== undefined && scriptTitles.size < MAX_SCRIPTS)
    scriptTitles.set(sha, title.trim());
  return scriptTitles.get(sha) ?? `script ${sha.slice(0, 7)}`;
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
    const kept = parts.slice(0, parts.findIndex(isSensitiveName) + 1);
    return [...kept, ...(kept.length < parts.length ? [MASK] : [])].join(':');
  });
}

function formatReply(reply: Value): string {
  const items =
    reply.type === 'map' ? reply.entries.flat() : 'items' in reply ? reply.items : undefined;
  if (items === undefined) return maskMembers(formatValue(reply));
  return `[${maskWords(items.slice(0, MAX_WORDS).map(formatReply)).join(' ')}]`;
}

function formatValue(value: Value): string {
  if (value.type === 'bulk') return describeBytes(value.value);
  if (value.type === 'simple') return value.text;
  if (value.type === 'error') return `error: ${value.code} ${value.message}`;
  return 'value' in value ? String(value.value) : 'nil';
}
