/**
 * The EPaxos core, which proposes, commits, recovers, orders and collects the commands of each key. It knows nothing of
 * clients or of what a command does; `application.ts` describes what a protocol supplies, and `../machine.ts` is an
 * example. The rule numbers (EP-1 …) refer to docs/store/epaxos.md.
 */
import type { Command, Key, NodeId } from '../../../../base/operation.ts';
import { UserError } from '../../../../base/user-error.ts';
import type { TimerId } from '../../machine.ts';
import type { CodecsByKind } from '../../message-codec.ts';
import type { ProtocolOption, TimingParameter } from '../../protocol.ts';
import { reportCommit } from './acceptor.ts';
import type { Application } from './application.ts';
import { install } from './catch-up.ts';
import { advance, onMessage, onTimer } from './dispatch.ts';
import { RETAIN, executeReady } from './execution.ts';
import {
  type CoreMessage,
  type CoreRecord,
  coreCodecs,
  fitsCluster,
  summaryCodec,
} from './messages.ts';
import {
  type Context,
  type CoreState,
  type Host,
  activate,
  getInstance,
  newSummaries,
  toRecord,
} from './state.ts';

/** The timing parameters that a protocol with this core must declare. */
export const CORE_TIMING = {
  retransmitUs: {
    us: 100_000,
    about: 'time before a request is resent to replicas that have not responded',
  },
  recoverUs: {
    us: 500_000,
    about: 'time before a blocked instance is recovered; up to twice this value, by node',
  },
} as const satisfies Readonly<Record<string, TimingParameter>>;

export const CORE_OPTIONS: Readonly<Record<string, ProtocolOption>> = {
  retain: {
    default: RETAIN,
    others: [0, 8],
    about:
      'executed instances kept for lagging replicas, which otherwise copy the state of the key',
  },
};

/** The number of keys with unexecuted instances at which a node rejects commands on further keys. */
const MAX_ACTIVE_KEYS = 16_384;

export interface Core<H, X, V> {
  /** The formats to pass to `messageCodec` and `recordCodec`, together with the protocol's own. */
  readonly messages: CodecsByKind<CoreMessage<X, V>>;
  readonly records: CodecsByKind<CoreRecord<X, V>>;
  create(): CoreState<V>;
  /** Rebuilds the state from the result of `loadPlain`. */
  load(saved: CoreState<V>): CoreState<V>;
  /** Replays the core's records at boot. */
  restore(host: H, records: Iterable<CoreRecord<X, V>>): void;
  /** Returns the records that can replace all that the core has appended. */
  checkpoint(host: H): CoreRecord<X, V>[];
  /**
   * Orders a command, which executes at most once. `ticket` identifies it in callbacks, which may run before this
   * returns. Returns false, without any effect, if the node is overloaded.
   */
  propose(host: H, command: Command, ticket: number): boolean;
  /** Ends the callbacks for a ticket. Returns true if the command is certain never to execute. */
  cancel(host: H, key: Key, ticket: number): boolean;
  handles(message: { readonly kind: string }): message is CoreMessage<X, V>;
  receive(host: H, from: NodeId, message: CoreMessage<X, V>): void;
  /** Handles a timer, and reports whether it belongs to the core. */
  timer(host: H, timer: TimerId): boolean;
  /** Returns the state of a key after the commands that this node has executed. */
  getState(host: H, key: Key): V;
}

export function defineCore<H extends Host<X, V>, X, V>(app: Application<H, X, V>): Core<H, X, V> {
  const codecs = coreCodecs(app.attribute.codec, app.state.codec);
  const summary = summaryCodec(app.state.codec);
  const enter = (host: H, isReplay = false): Context => {
    const { config, core, nowUs, out } = host;
    return { config, core, nowUs, out, app, host, isReplay };
  };
  return {
    ...codecs,
    create: () => ({
      summaries: newSummaries(summary),
      active: new Map(),
      retained: [],
      retainedWeight: 0,
      isResendArmed: false,
      appended: 0,
      counters: {
        fastCommits: 0,
        slowCommits: 0,
        recoveries: 0,
        noOps: 0,
        snapshots: 0,
        resends: 0,
      },
    }),
    load: (saved) => ({ ...saved, summaries: newSummaries(summary, saved.summaries) }),
    restore: (host, records) => restore(enter(host, true), records),
    checkpoint: (host) => checkpoint(host.core) as CoreRecord<X, V>[],
    propose(host, command, ticket) {
      const { active } = host.core;
      if (active.size >= MAX_ACTIVE_KEYS && !active.has(command.key)) return false;
      const c = enter(host);
      const k = activate(c, command.key);
      k.queue.push({ ticket, command });
      advance(c, k);
      return true;
    },
    cancel: (host, key, ticket) => cancel(host.core, key, ticket),
    handles: (message): message is CoreMessage<X, V> => message.kind in codecs.messages,
    receive(host, from, message) {
      if (!fitsCluster(message, host.config.members.length)) return;
      const c = enter(host);
      const k = activate(c, message.key);
      onMessage(c, k, from, message);
      advance(c, k);
    },
    timer: (host, timer) => onTimer(enter(host), timer),
    getState: ({ core }, key) => (core.summaries.get(key) ?? { state: app.state.initial }).state,
  };
}

function restore(c: Context, records: Iterable<CoreRecord>): void {
  const { core, out } = c;
  if (out.quiet !== true) out.event({ type: 'restore' });
  for (const record of records) {
    requireSameSize(record, c.config.members.length);
    core.appended++;
    const k = activate(c, record.key);
    if (record.kind === 'summary') install(c, k, record.summary);
    else {
      const { kind: _, key: __, ...fields } = record;
      const { id, phase, value } = Object.assign(getInstance(k, record.id), fields);
      if (phase === 'committed') reportCommit(c, k, { id, value, isFast: false });
    }
    executeReady(c, k);
    if (k.instances.length === 0) core.active.delete(k.key);
  }
  for (const k of core.active.values()) advance(c, k);
}

/** Dependencies have one element per node, so a log of another cluster size cannot be replayed. */
function requireSameSize(record: CoreRecord, nodes: number): void {
  const vector =
    record.kind === 'summary' ? record.summary.executed : (record.value ?? record.initial)?.deps;
  if (vector === undefined || vector.length === nodes) return;
  throw new UserError(
    `the data directory belongs to a cluster of ${vector.length} replicas, but this replica and its peers are ${nodes}`,
    'Pass the --peers of its first start.',
  );
}

function checkpoint({ summaries, active }: CoreState): CoreRecord[] {
  const records: CoreRecord[] = [];
  for (const [key, summary] of summaries) records.push({ kind: 'summary', key, summary });
  for (const { key, instances } of active.values())
    for (const instance of instances) records.push(toRecord(key, instance));
  return records;
}

function cancel({ active }: CoreState, key: Key, ticket: number): boolean {
  const k = active.get(key);
  if (k === undefined) return false;
  for (const instance of k.instances) if (instance.ticket === ticket) instance.ticket = null;
  const index = k.queue.findIndex((queued) => queued.ticket === ticket);
  if (index >= 0) k.queue.splice(index, 1);
  return index >= 0;
}
