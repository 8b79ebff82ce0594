/** A fake fault site for tests, with processes that can be killed and restarted, and a virtual clock. */
import { nodeId } from '../base/node-name.ts';
import type { NodeName, NodeStatus } from '../base/operation.ts';
import type { DiskRequest, DiskResult } from './disk-requests.ts';
import type { Injection } from './fault.ts';
import type { FaultSite, Shutdown } from './fault-site.ts';
import { fromSync, fromCallback, type Work } from './work.ts';

const NAMES = ['n1', 'n2', 'n3'];

/** Returns the status of a full member of the latest view, with the given overrides. */
export function status(name: NodeName, overrides: Partial<NodeStatus> = {}): NodeStatus {
  return {
    id: nodeId(name) ?? 0,
    incarnation: 1,
    state: 'serving',
    role: 'full',
    epoch: 4,
    members: NAMES.map((each) => ({ id: nodeId(each) ?? 0, inc: 1 })),
    leaseLeftUs: 1,
    keys: {},
    counters: {},
    ...overrides,
  };
}

export class Lab implements FaultSite {
  readonly dead = new Set<NodeName>();
  /** The nodes that are running but not serving yet. */
  readonly starting = new Set<NodeName>();
  readonly still = new Map<NodeName, Set<number>>();
  /** The actions that were performed, in order. */
  readonly log: string[] = [];
  /** Overrides the statuses that the nodes report. */
  says: (() => readonly NodeStatus[] | undefined) | undefined;
  /** The number of upcoming attempts to heal a link fault that will fail. */
  stuck = 0;
  readonly controllers: FaultSite['controllers'] = {
    replace: (nodes) => fromSync(() => nodes.filter((node) => !this.dead.has(node))),
    awaitReplacement: () => this.sleep(1),
  };
  readonly #timers: { readonly atUs: number; readonly done: () => void }[] = [];
  #nowUs = 0;

  /** Advances the virtual clock. */
  pass(ms: number): void {
    const endUs = this.#nowUs + ms * 1000;
    for (;;) {
      const next = this.#timers.toSorted((a, b) => a.atUs - b.atUs)[0];
      if (next === undefined || next.atUs > endUs) break;
      this.#timers.splice(this.#timers.indexOf(next), 1);
      this.#nowUs = next.atUs;
      next.done();
    }
    this.#nowUs = endUs;
  }

  nodes(): readonly NodeName[] {
    return NAMES;
  }

  nowUs(): number {
    return this.#nowUs;
  }

  sleep(ms: number): Work<void> {
    return fromCallback((done) => void this.#timers.push({ atUs: this.#nowUs + ms * 1000, done }));
  }

  *statuses(): Work<readonly NodeStatus[] | undefined> {
    // Yield to other work, as querying real nodes would.
    yield* this.sleep(1);
    if (this.says !== undefined) return this.says();
    return NAMES.filter((name) => !this.dead.has(name)).map((name) => status(name));
  }

  serves(node: NodeName): Work<boolean> {
    return fromSync(() => !this.dead.has(node) && !this.starting.has(node));
  }

  pause(node: NodeName, fault: number): Work<boolean> {
    return fromSync(() => !!this.still.set(node, (this.still.get(node) ?? new Set()).add(fault)));
  }

  resume(node: NodeName, fault: number): Work<void> {
    return fromSync(() => void this.still.get(node)?.delete(fault));
  }

  readonly shutDown = function* (this: Lab, node: NodeName): Work<Shutdown> {
    return (yield* this.kill(node)) ? 'graceful' : 'down';
  }.bind(this);

  kill(node: NodeName): Work<boolean> {
    return fromSync(() => {
      if (!NAMES.includes(node)) throw new Error(`unknown node ${node}`);
      if (this.dead.has(node)) return false;
      this.log.push(`kill ${node}`);
      return !!this.dead.add(node);
    });
  }

  start(node: NodeName): Work<boolean> {
    return fromSync(() => this.dead.delete(node) && this.log.push(`start ${node}`) > 0);
  }

  readonly links: FaultSite['links'] = {
    inject: (fault) => this.#note(`disturb ${fault.id}`, undefined),
    heal: () =>
      fromSync(() => {
        if (this.stuck-- > 0) throw new Error('n2: iptables: resource temporarily unavailable');
        return { counters: { packets: 7 } };
      }),
    reset: (links) => this.#note('reset', { connectionsReset: links.length / 2 }),
  };

  readonly programs: FaultSite['programs'] = {
    inject: (fault, nodes) => this.#note(`disturb ${fault.id} ${nodes.join(' ')}`, {}),
    heal: (id) => this.#note(`heal ${id}`, { clockMovedUs: 49 }),
  };

  respond: (request: DiskRequest) => DiskResult = () => ({ counters: {} });
  disks: FaultSite['disks'] = {
    request: (node, request) =>
      fromSync(() => {
        const argument = 'failures' in request ? JSON.stringify(request.failures) : node;
        this.log.push(`${request.op} ${argument}`);
        return this.respond(request);
      }),
    isDown: (node) => fromSync(() => this.dead.has(node)),
    dataFiles: ['*.blk'],
    hasFaultPoints: true,
  };

  readonly members: FaultSite['members'] = {
    describe: () => fromSync(() => ({ returnsEmpty: false, isBuiltIn: true })),
    requestRemoval: (node, recipient) => this.#note(`${recipient} removes ${node}`, false),
    view: () => this.#note('view', { epoch: 4, members: [] }),
    join: (node) => this.#note(`${node} comes`, true),
    leave: (node) => this.#note(`${node} goes`, true),
    has: () => this.#note('has', true),
    add: () => this.#note('add', 'n4'),
    remove: (node) => this.#note(`remove ${node}`, undefined),
  };

  #note<T>(what: string, result: T): Work<T> {
    return fromSync(() => {
      this.log.push(what);
      return result;
    });
  }
}

export function buildFault(
  id: number,
  given: Partial<Injection> & Pick<Injection, 'kind'>,
): Injection {
  return { id, shape: 'one', atNs: 0, forNs: 0, nodes: [], links: [], params: {}, ...given };
}
