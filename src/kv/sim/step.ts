/**
 * A run as a list of steps, which records every choice and nothing else. A step keeps its number when others are
 * removed. A message is named by the step that sent it, its receiver and its index among that step's messages to that
 * receiver, so a shortened list still refers to the same messages. The text form is readable by both people and
 * programs; everything after `#` is a comment.
 *
 *     4 @250 request n1 c0 write k0 7
 *     5 @340 deliver 4>n2
 *     6 @800 timer n1 retransmit:k0
 */
import { nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeId, Op, Value } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';

/** Identifies the `nth` message (from 0) that step `cause` sent to node `to`. */
export interface MessageName {
  readonly cause: number;
  readonly to: NodeId;
  readonly nth: number;
}

export type Action =
  /** A client sends a request. `withinUs` is its timeout by the node's clock. */
  | {
      readonly do: 'request';
      readonly node: NodeId;
      readonly client: number;
      readonly op: Op;
      readonly withinUs: number;
    }
  /** The client disconnects from the request that was sent in step number `request`. */
  | { readonly do: 'gone'; readonly request: number }
  /** A message is delivered. With `keep`, a duplicate stays in flight. */
  | ({ readonly do: 'deliver'; readonly keep: boolean } & MessageName)
  | ({ readonly do: 'drop' } & MessageName)
  | { readonly do: 'timer'; readonly node: NodeId; readonly timer: string }
  /** The fsync in progress completes. */
  | { readonly do: 'durable'; readonly node: NodeId }
  /**
   * The process crashes and loses its memory, timers and unsynced records. With `crash-synced`, the log write in
   * progress reaches the disk, although the process never learns of it.
   */
  | { readonly do: 'crash' | 'crash-synced'; readonly node: NodeId }
  /** The process restarts. With `restart-empty`, it has also lost its disk. */
  | { readonly do: 'restart' | 'restart-empty'; readonly node: NodeId }
  /** The log is backed up, or the backup replaces the log of a stopped node. */
  | { readonly do: 'back-up' | 'restore'; readonly node: NodeId }
  /** The log of a stopped node loses a percentage of its entries. */
  | { readonly do: 'truncate'; readonly node: NodeId; readonly percent: number }
  /** An admin command, such as `JOIN` or `LEAVE`, is sent to a node. */
  | { readonly do: 'admin'; readonly node: NodeId; readonly words: readonly string[] }
  /** A new node boots with the next free id. */
  | { readonly do: 'add'; readonly node: NodeId }
  | {
      readonly do: 'clock';
      readonly node: NodeId;
      readonly change: ClockChange;
      readonly by: number;
    };

/**
 * A change to a node's clock. `bump` moves it by a number of µs; after a negative bump, it stalls until simulated time
 * catches up. `rate` sets its drift in parts per million. `skew` offsets the wall clock by a number of ms.
 */
export type ClockChange = 'bump' | 'rate' | 'skew';

/**
 * One step of a simulated run. Its `id` is unique and ascending within the run, and `atUs` is the simulated time, which
 * never decreases.
 */
export type Step = Action & { readonly id: number; readonly atUs: number };

/** Formats a step as one line, without a comment. */
export function formatStep(step: Step): string {
  return `${step.id} @${step.atUs} ${formatAction(step)}`;
}

function formatAction(a: Action): string {
  switch (a.do) {
    case 'request': {
      const deadline = a.withinUs === NO_DEADLINE ? '' : ` within ${a.withinUs}`;
      // `#` would start a comment, so it is escaped in values.
      const json = JSON.stringify(a.op.value).replaceAll('#', '\\u0023');
      const value = a.op.value === null ? '' : ` ${json}`;
      return `request ${nodeName(a.node)} c${a.client}${deadline} ${a.op.f} k${a.op.key}${value}`;
    }
    case 'gone':
      return `gone ${a.request}`;
    case 'deliver':
      return `${a.keep ? 'deliver-copy' : 'deliver'} ${formatMessageName(a)}`;
    case 'drop':
      return `drop ${formatMessageName(a)}`;
    case 'timer':
      return `timer ${nodeName(a.node)} ${a.timer}`;
    case 'admin':
      return `admin ${nodeName(a.node)} ${a.words.join(' ')}`;
    case 'clock':
      return `clock ${nodeName(a.node)} ${a.change} ${a.by}`;
    case 'truncate':
      return `truncate ${nodeName(a.node)} ${a.percent}`;
    default:
      return `${a.do} ${nodeName(a.node)}`;
  }
}

/** The timeout that stands for no deadline: a thousand seconds. */
export const NO_DEADLINE = 1_000_000_000;

export function formatMessageName(m: MessageName): string {
  return `${m.cause}>${nodeName(m.to)}${m.nth === 0 ? '' : `/${m.nth + 1}`}`;
}

/** Parses one line. Returns undefined for a blank line or a comment, and throws a `UserError` for an invalid one. */
export function parseStep(line: string): Step | undefined {
  const text = line.replace(/(^|\s)#.*$/, '').trim();
  if (text === '') return undefined;
  const match = /^(\d+) +@(\d+) +([a-z-]+) +(.+)$/.exec(text);
  const action = match && parseAction(match[3] as string, match[4] as string);
  if (!match || !action)
    throw new UserError(`Invalid step: ${line.trim()}`, 'Example: 5 @340 deliver 4>n2');
  return { ...action, id: Number(match[1]), atUs: Number(match[2]) };
}

function parseAction(verb: string, rest: string): Action | undefined {
  switch (verb) {
    case 'request':
      return parseRequest(rest);
    case 'gone':
      return /^\d+$/.test(rest) ? { do: 'gone', request: Number(rest) } : undefined;
    case 'deliver':
    case 'deliver-copy': {
      const name = parseMessageName(rest);
      return name && { do: 'deliver', keep: verb === 'deliver-copy', ...name };
    }
    case 'drop': {
      const name = parseMessageName(rest);
      return name && { do: 'drop', ...name };
    }
    default:
      return parseNodeAction(verb, rest);
  }
}

function parseNodeAction(verb: string, rest: string): Action | undefined {
  const [name = '', ...words] = rest.split(' ');
  const node = nodeId(name);
  if (node === undefined) return undefined;
  if (verb === 'timer' && words.length > 0) return { do: 'timer', node, timer: words.join(' ') };
  if (verb === 'admin' && words.length > 0) return { do: 'admin', node, words };
  if (verb === 'clock') return parseClock(node, words);
  if (verb === 'truncate' && /^\d+$/.test(words.join(' ')))
    return { do: 'truncate', node, percent: Number(words[0]) };
  if (words.length > 0) return undefined;
  return NODE_VERBS.has(verb) ? { do: verb as 'durable', node } : undefined;
}

function parseClock(node: NodeId, [change = '', by = '', ...more]: string[]): Action | undefined {
  if (more.length > 0 || !/^(bump|rate|skew)$/.test(change) || !/^-?\d+(\.\d+)?$/.test(by))
    return undefined;
  return { do: 'clock', node, change: change as ClockChange, by: Number(by) };
}

const NODE_VERBS: ReadonlySet<string> = new Set([
  'add',
  'durable',
  'crash',
  'crash-synced',
  'restart',
  'restart-empty',
  'back-up',
  'restore',
] satisfies Action['do'][]);

function parseRequest(rest: string): Action | undefined {
  const match = /^(n\d+) c(\d+)(?: within (\d+))? (\S+) k(\d+)(?: (.+))?$/.exec(rest);
  const node = nodeId(match?.[1] ?? '');
  if (!match || node === undefined) return undefined;
  const op = { f: match[4] as string, key: Number(match[5]), value: parseValue(match[6]) };
  const withinUs = match[3] === undefined ? NO_DEADLINE : Number(match[3]);
  return { do: 'request', node, client: Number(match[2]), op, withinUs };
}

function parseValue(text: string | undefined): Value {
  if (text === undefined) return null;
  try {
    return JSON.parse(text) as Value;
  } catch {
    throw new UserError(`Invalid value: ${text}`, 'Values must be valid JSON.');
  }
}

function parseMessageName(text: string): MessageName | undefined {
  const match = /^(\d+)>(n\d+)(?:\/(\d+))?$/.exec(text);
  const to = nodeId(match?.[2] ?? '');
  if (!match || to === undefined) return undefined;
  return { cause: Number(match[1]), to, nth: Number(match[3] ?? 1) - 1 };
}
