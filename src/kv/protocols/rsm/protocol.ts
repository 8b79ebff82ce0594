/** What protocols with such a log have in common for those who use them. */
import { type Mode, LINEARIZABLE } from '../../../base/mode.ts';
import type { Protocol } from '../protocol.ts';
import { MEMBER_HELP, memberCommand } from './changes.ts';
import { LOG_MEANINGS } from './invariants.ts';
import { type LogEntry, type Logged, COMPACT_AFTER, tellOfLog } from './log.ts';
import { showValue } from '../script/operation-words.ts';

export const LOG_PROTOCOL = {
  operations: ['read', 'write', 'cas', 'add', 'getset', 'append', 'delete'],
  converges: true,
  hasLeader: true,
  members: { join: 'JOIN', leave: 'LEAVE' },
  admin: memberCommand,
  adminHelp: MEMBER_HELP,
  means: (invariant: string) => LOG_MEANINGS[invariant],
  peek: ({ store }: Logged, key: string) => ({
    value: store.values.get(key) ?? null,
    ts: '0',
    state: 'V',
  }),
} satisfies Partial<Protocol>;

/** What transcripts are silent about. */
export const LOG_QUIET = {
  quietTimers: ['election', 'heartbeat', 'tick'],
  quietMessages: ['BEAT', 'HEARD'],
};

type Line = readonly [name: string, text: string];

/**
 * What transcripts show of a node: the entries that it keeps, how far they are committed, and its keys.
 * @param name what an entry is called, before its number
 */
export function linesOf(
  { base, entries, commit, store }: Logged,
  name: string,
  committed: string,
  show: (entry: LogEntry) => string,
): Line[] {
  return [
    ...entries.map((entry, i): Line => [`${name} ${base.index + 1 + i}`, show(entry)]),
    [committed, String(commit)],
    ...[...store.values].map(([key, value]): Line => [key, showValue(value)]),
  ];
}

/** The option `compact`. */
export const COMPACT = {
  default: COMPACT_AFTER,
  about: 'entries after which the state is written down in their place',
};

export const CONFIRMED: Mode = {
  ...LINEARIZABLE,
  about: 'reads at any node, once a majority has said who leads',
};

export const LOCAL: Mode = {
  name: 'local',
  promises: ['session-guarantees'],
  about: 'reads of what a node has, which may be old',
};

/**
 * What logs and traces tell of leaders.
 * @param time what it is called that one leads for: `leads term 3`
 * @param idle what a node is that leads no more
 */
export function newsOfLeaders(time: string, idle: string) {
  return {
    notice({ type, detail }) {
      if (type === 'leads') return `leads ${time} ${String(detail)}`;
      return type === 'steps down' ? `leads no more, since ${time} ${String(detail)}` : undefined;
    },
    tell(event) {
      const { type, detail } = event;
      if (type === 'leads') return { type: 'role', text: `leader of ${time} ${String(detail)}` };
      return type === 'steps down' ? { type: 'role', text: idle } : tellOfLog(event);
    },
  } satisfies Partial<Protocol>;
}
