/**
 * Measures the CPU time per committed command in a log-based protocol, without network or disk. All state machines run
 * in one process, messages are not serialized, and writes are durable immediately.
 *
 *     node bench/raft.ts [raft|paxos|zab]
 */
import type { NodeId } from '../src/base/operation.ts';
import type { Effects } from '../src/kv/protocols/machine.ts';
import { type Protocol, scaledTiming } from '../src/kv/protocols/protocol.ts';
import { loadProtocol } from '../src/kv/protocols/protocols.ts';

const COMMANDS = 50_000;

class Cluster {
  completed = 0;
  readonly #protocol: Protocol;
  readonly #states: unknown[] = [];
  readonly #written: number[] = [];
  readonly #sinks: Effects<unknown, unknown>[];
  /** The undelivered messages, as `[to, from, message]`. */
  #queue: (readonly [NodeId, NodeId, unknown])[] = [];
  readonly #timers: Set<string>[];

  constructor(protocol: Protocol, members: number) {
    this.#protocol = protocol;
    const ids = Array.from({ length: members }, (_, id) => id);
    this.#timers = ids.map(() => new Set());
    this.#sinks = ids.map((id) => this.#sink(id));
    for (const self of ids) {
      this.#written.push(0);
      const config = {
        self,
        members: ids,
        timing: scaledTiming(protocol),
        options: {},
        bugs: NO_BUGS,
        seed: 1,
      };
      const boot = { incarnation: 1, records: [] };
      this.#states.push(protocol.machine.init(config, boot, 0, this.#sinks[self]!));
      this.#write(self);
    }
  }

  /** Fires every timer in node order until a leader is elected. */
  elect(): void {
    for (let round = 0; round < 20 && this.#leader() === undefined; round++)
      for (const [id, timers] of this.#timers.entries())
        for (const timer of [...timers]) {
          if (this.#leader() !== undefined) break;
          timers.delete(timer);
          this.#step(id, { kind: 'timer', timer });
          this.settle();
        }
  }

  #leader(): NodeId | undefined {
    const isLeader = (state: unknown): boolean =>
      this.#protocol.machine.status(state, 0).role === 'leader';
    const leaderId = this.#states.findIndex(isLeader);
    return leaderId === -1 ? undefined : leaderId;
  }

  submit(count: number): void {
    const leader = this.#leader() as NodeId;
    const value = Buffer.from('0123456789abcdef');
    for (let id = 1; id <= count; id++) {
      const command = { f: 'set', key: `k${id % 1000}`, value } as const;
      this.#step(leader, { kind: 'request', id, command, deadlineUs: Infinity });
      this.settle();
    }
  }

  settle(): void {
    while (this.#queue.length > 0) {
      const batch = this.#queue;
      this.#queue = [];
      for (const [to, from, message] of batch)
        this.#step(to, { kind: 'message', from: { id: from, inc: 1 }, message });
    }
  }

  #step(id: NodeId, input: Parameters<Protocol['machine']['step']>[1]): void {
    this.#protocol.machine.step(this.#states[id], input, 0, this.#sinks[id]!);
    this.#write(id);
  }

  #write(id: NodeId): void {
    const { machine } = this.#protocol;
    let durableLsn = this.#durableLsns[id] ?? 0;
    while (durableLsn < (this.#written[id] as number)) {
      durableLsn = this.#durableLsns[id] = this.#written[id] as number;
      machine.step(this.#states[id], { kind: 'durable', lsn: durableLsn }, 0, this.#sinks[id]!);
    }
  }

  readonly #durableLsns: number[] = [];

  #sink(id: NodeId): Effects<unknown, unknown> {
    return {
      // Every write is durable by the end of the step, so messages need not be delayed.
      send: (to, message) => void this.#queue.push([to, id, message]),
      reply: () => {
        this.completed++;
      },
      append: () => ++(this.#written[id] as number),
      checkpoint: () => ++(this.#written[id] as number),
      reborn() {},
      setTimer: (timer) => void this.#timers[id]!.add(timer),
      cancelTimer: (timer) => void this.#timers[id]!.delete(timer),
      event() {},
      quiet: true,
    };
  }
}

const NO_BUGS: ReadonlySet<string> = new Set();
const protocol = loadProtocol(process.argv[2] ?? 'raft') as Protocol;
for (const members of [1, 3, 5, 7]) {
  const rounds = Array.from({ length: 5 }, () => {
    const cluster = new Cluster(protocol, members);
    cluster.elect();
    const before = process.cpuUsage();
    cluster.submit(COMMANDS);
    const { user, system } = process.cpuUsage(before);
    if (cluster.completed !== COMMANDS)
      throw new Error(`Only ${cluster.completed} of ${COMMANDS} commands completed.`);
    return (user + system) / COMMANDS;
  });
  console.log(
    `${protocol.name}, ${members} ${members === 1 ? 'member' : 'members'}: ${Math.min(...rounds).toFixed(2)} µs per command (best of 5; worst ${Math.max(...rounds).toFixed(2)})`,
  );
}
