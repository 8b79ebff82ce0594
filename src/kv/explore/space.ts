/**
 * Represents global states as tuples of ids and enumerates the steps between them.
 *
 * A state consists of one endpoint per node, the ghost state and the environment. Transitions of each component are
 * memoized, so most steps are table lookups.
 */
import { Ghosts } from './ghosts.ts';
import { Interner } from './interner.ts';
import { checkRead } from './linearizable-path.ts';
import { Machines } from './machines.ts';
import type { Charge, Choice, NodeStep, Model, Violation } from '../protocols/model/model.ts';
import { type Move, Endpoints } from './endpoints.ts';
import { Symmetry } from './symmetry.ts';
import { TupleTable } from './tuple-table.ts';

/** A step between two states. */
export type ExploredStep =
  | { readonly by: 'node'; readonly node: number; readonly move: Move }
  | {
      readonly by: 'environment';
      readonly choice: Choice<unknown>;
      readonly moves: readonly [node: number, Move][];
    };

/** A callback that receives each successor state in a reused buffer. Returning true stops the enumeration. */
type Visit = (next: Uint32Array, nth: number) => boolean;

interface InternedChoice {
  readonly choice: Choice<unknown>;
  readonly next: number;
  readonly steps: readonly { readonly node: number; readonly input: number }[];
}

export class Space {
  readonly model: Model;
  readonly machines: Machines;
  readonly endpoints: Endpoints;
  readonly ghosts: Ghosts;
  readonly width: number;
  readonly initial: Uint32Array;
  readonly environments: unknown[] = [];
  readonly #environmentIds = new Interner(this.environments);
  readonly #choices: (readonly InternedChoice[])[] = [];
  readonly #charges: Partial<Record<Charge, number>>[] = [];
  readonly #nodes: number;
  readonly #reduces: boolean;
  readonly #symmetry: Symmetry;
  readonly #next: Uint32Array;
  /** The combinations of node states and ghost state whose invariants have already been checked. */
  readonly #checked: TupleTable;
  readonly #part: Uint32Array;
  /** For each ghost state, a bitset of the messages whose invariants have already been checked. */
  readonly #messagesChecked: Uint32Array[] = [];

  constructor(model: Model) {
    this.model = model;
    this.machines = new Machines(model);
    this.endpoints = new Endpoints(this.machines);
    this.ghosts = new Ghosts(model, this.machines);
    this.#nodes = model.configs.length;
    this.width = this.#nodes + 2;
    this.#next = new Uint32Array(this.width);
    this.#part = new Uint32Array(this.#nodes + 1);
    this.#checked = new TupleTable(this.#nodes + 1);
    this.#reduces = model.reduce === true && model.network === 'set';
    this.#symmetry = new Symmetry(
      {
        machines: this.machines,
        endpoints: this.endpoints,
        ghosts: this.ghosts,
        environment: (id, to) => {
          const environmentState = this.environments[id];
          return this.#environment(
            model.environment.permuted?.(environmentState, to) ?? environmentState,
          );
        },
      },
      this.#nodes,
      model.symmetricGroups,
    );
    this.initial = this.#boot();
  }

  /** Returns the keys that client commands access. */
  keys(): readonly string[] {
    const { requests, probes } = this.model;
    return [...new Set([...probes, ...requests.values()].map(({ key }) => key))];
  }

  /** The size in bytes of the tables that grow with the number of states, excluding those of the search. */
  get bytes(): number {
    return this.#checked.bytes;
  }

  #boot(): Uint32Array {
    const first = new Uint32Array(this.width);
    const moves = this.model.configs.map((_, node) => this.machines.boot(node));
    for (const [node, { next }] of moves.entries()) first[node] = this.endpoints.of(next, []);
    for (const { sends, observations } of moves) {
      this.#send(first, sends);
      first[this.#nodes] = this.ghosts.step(first[this.#nodes] as number, observations);
    }
    first[this.#nodes + 1] = this.#environment(this.model.environment.initial);
    return first;
  }

  #environment(e: unknown): number {
    return this.#environmentIds.of(JSON.stringify(e), () => e);
  }

  /** Replaces a state with the representative of its symmetry class. */
  canonical(state: Uint32Array): Uint32Array {
    return this.#symmetry.canonical(state);
  }

  /** Visits the successors of a state in a deterministic order; `nth` is the index of each. */
  expand(state: Uint32Array, visit: Visit): void {
    let nth = 0;
    const next = this.#next;
    for (let node = 0; node < this.#nodes; node++) {
      const moves = this.endpoints.moves(state[node] as number);
      for (let i = 0; i < moves.length; i++) {
        const move = moves[i] as Move;
        next.set(state);
        if (!this.#charge(next, move.charge)) continue;
        this.#apply(next, node, move);
        this.#saturate(next);
        if (visit(next, nth++)) return;
      }
    }
    const choices = this.#getChoices(state[this.#nodes + 1] as number);
    for (let i = 0; i < choices.length; i++)
      if (this.#choose(state, choices[i] as InternedChoice) !== undefined) {
        this.#saturate(next);
        if (visit(next, nth++)) return;
      }
  }

  /** Returns every enabled step and its successor state, in the order of `expand`, without state-space reduction. */
  steps(state: Uint32Array): { readonly step: ExploredStep; readonly next: Uint32Array }[] {
    const successors: { step: ExploredStep; next: Uint32Array }[] = [];
    const next = this.#next;
    for (let node = 0; node < this.#nodes; node++)
      for (const move of this.endpoints.all(state[node] as number)) {
        next.set(state);
        if (!this.#charge(next, move.charge)) continue;
        this.#apply(next, node, move);
        if (differs(state, next))
          successors.push({ step: { by: 'node', node, move }, next: next.slice() });
      }
    for (const known of this.#getChoices(state[this.#nodes + 1] as number)) {
      const moves = this.#choose(state, known);
      if (moves === undefined) continue;
      const step = { by: 'environment', choice: known.choice, moves } as const;
      successors.push({ step, next: next.slice() });
    }
    return successors;
  }

  /** Applies a recorded step to a different state. Returns undefined if the step is disabled there. */
  again(state: Uint32Array, step: ExploredStep): Uint32Array | undefined {
    const isSameStep = (other: ExploredStep): boolean =>
      step.by === 'environment'
        ? other.by === 'environment' && other.choice.name === step.choice.name
        : other.by === 'node' &&
          other.node === step.node &&
          other.move.input === step.move.input &&
          other.move.messageId === step.move.messageId &&
          other.move.charge === step.move.charge;
    return this.steps(state).find((candidate) => isSameStep(candidate.step))?.next;
  }

  /**
   * Returns a copy of the state after all deliveries that change only the set of in-flight messages, which state-space
   * reduction performs automatically.
   */
  settle(state: Uint32Array): Uint32Array {
    const settledState = state.slice();
    this.#saturate(settledState);
    return settledState;
  }

  /** Performs all deliveries that change only the set of in-flight messages. */
  #saturate(next: Uint32Array): void {
    if (!this.#reduces) return;
    for (let changed = true; changed;) {
      changed = false;
      for (let node = 0; node < this.#nodes; node++) {
        const silentSends = this.endpoints.silentSends(next[node] as number);
        for (let to = 0; to < silentSends.length; to++) {
          const list = silentSends[to] as number;
          if (list === 0) continue;
          const previousEndpoint = next[to] as number;
          next[to] = this.endpoints.enqueue(previousEndpoint, list);
          changed ||= next[to] !== previousEndpoint;
        }
      }
    }
  }

  #charge(next: Uint32Array, charge: Charge | undefined): boolean {
    if (charge === undefined) return true;
    const environmentId = next[this.#nodes + 1] as number;
    const chargeCache = (this.#charges[environmentId] ??= {});
    let chargedEnvironment = chargeCache[charge];
    if (chargedEnvironment === undefined) {
      const nextEnvironment = this.model.environment.charge(
        this.environments[environmentId],
        charge,
      );
      chargedEnvironment = chargeCache[charge] =
        nextEnvironment === undefined ? -1 : this.#environment(nextEnvironment);
    }
    if (chargedEnvironment < 0) return false;
    next[this.#nodes + 1] = chargedEnvironment;
    return true;
  }

  #apply(next: Uint32Array, node: number, move: Move): void {
    next[node] = move.next;
    if (move.sends !== undefined) this.#send(next, move.sends);
    if (move.observations !== 0)
      next[this.#nodes] = this.ghosts.step(next[this.#nodes] as number, move.observations);
  }

  #send(next: Uint32Array, sends: readonly number[]): void {
    for (let to = 0; to < sends.length; to++) {
      const list = sends[to] as number;
      if (list !== 0) next[to] = this.endpoints.enqueue(next[to] as number, list);
    }
  }

  #getChoices(environment: number): readonly InternedChoice[] {
    return (this.#choices[environment] ??= this.model.environment
      .choices(this.environments[environment])
      .map((choice) => ({
        choice,
        next: this.#environment(choice.next),
        steps: choice.steps.map((step) => ({
          node: step.node,
          input: this.machines.internInput(step.node, step as NodeStep),
        })),
      })));
  }

  /**
   * Applies an action of the environment and writes the successor state into `#next`. Returns undefined if the action
   * is disabled.
   */
  #choose(state: Uint32Array, known: InternedChoice): [number, Move][] | undefined {
    this.#next.set(state);
    this.#next[this.#nodes + 1] = known.next;
    const moves: [number, Move][] = [];
    for (const { node, input } of known.steps) {
      const move = this.endpoints.choose(this.#next[node] as number, input);
      if (move === undefined) return undefined;
      this.#apply(this.#next, node, move);
      moves.push([node, move]);
    }
    return differs(state, this.#next) ? moves : undefined;
  }

  /** Checks the invariants of a new state. Each combination of node states and ghost state is checked only once. */
  check(state: Uint32Array): Violation | undefined {
    this.#checked.add(this.#projectNodes(state));
    const violation = this.#checked.added ? this.#checkNodes(this.#part) : undefined;
    return violation ?? this.#checkMessages(state, true);
  }

  /** Checks the invariants of a state, even if they have been checked before. */
  findViolation(state: Uint32Array): Violation | undefined {
    return this.#checkNodes(this.#projectNodes(state)) ?? this.#checkMessages(state, false);
  }

  #projectNodes(state: Uint32Array): Uint32Array {
    for (let node = 0; node < this.#nodes; node++)
      this.#part[node] = this.endpoints.locals[state[node] as number] as number;
    this.#part[this.#nodes] = state[this.#nodes] as number;
    return this.#part;
  }

  #checkNodes(part: Uint32Array): Violation | undefined {
    const locals = Array.from(part.subarray(0, this.#nodes), (id) => this.machines.locals[id]!);
    const crashedNode = locals.find(({ crash }) => crash !== undefined);
    if (crashedNode !== undefined) return { name: 'crash', message: crashedNode.crash as string };
    const ghost = this.ghosts.all[part[this.#nodes] as number]!;
    const nodes = locals.map(({ state }) => state);
    const violation = this.#invariants(nodes, [], ghost.ghost, (id) =>
      locals[id]?.disk?.syncedRecords(),
    );
    if (violation !== undefined || !this.model.linearizable) return violation;
    const linearizable = (message: string): Violation => ({ name: 'linearizable', message });
    if (ghost.violation !== undefined) return linearizable(ghost.violation);
    for (const { responses } of locals)
      for (const [i, value] of responses.entries()) {
        if (value === undefined) continue;
        const { key } = this.model.probes[i]!;
        const reason = checkRead(ghost.path, key, value, this.model.requests);
        if (reason !== undefined) return linearizable(reason);
      }
    return undefined;
  }

  /**
   * Checks the invariants on in-flight messages. They do not depend on node states, so each message needs only one
   * check per ghost state.
   */
  #checkMessages(state: Uint32Array, once: boolean): Violation | undefined {
    const id = state[this.#nodes] as number;
    let checkedBitset = this.#messagesChecked[id];
    const words = (this.machines.envelopes.length + 31) >>> 5;
    if (checkedBitset === undefined || checkedBitset.length < words) {
      const grownBitset = new Uint32Array(words + 2);
      if (checkedBitset !== undefined) grownBitset.set(checkedBitset);
      this.#messagesChecked[id] = checkedBitset = grownBitset;
    }
    for (let node = 0; node < this.#nodes; node++) {
      const messageIds = this.endpoints.inbox(state[node] as number);
      for (let i = 0; i < messageIds.length; i++) {
        const messageId = messageIds[i] as number;
        const word = checkedBitset[messageId >>> 5] as number;
        if (once && (word >>> (messageId & 31)) & 1) continue;
        checkedBitset[messageId >>> 5] = word | (1 << (messageId & 31));
        const { message } = this.machines.envelopes[messageId]!;
        const violation = this.#invariants([], [message], this.ghosts.all[id]!.ghost);
        if (violation !== undefined) return violation;
      }
    }
    return undefined;
  }

  #invariants(
    nodes: readonly unknown[],
    messages: readonly unknown[],
    ghost: unknown,
    findSyncedLog: (node: number) => readonly unknown[] | undefined = () => undefined,
  ): Violation | undefined {
    const trueUs = (_: number, us: number): number => us;
    const world = { nodes, messages, ghost, atUs: 0, trueUs, findSyncedLog };
    for (const name in this.model.invariants) {
      const message = this.model.invariants[name]!(world);
      if (message !== undefined) return { name, message };
    }
    return undefined;
  }
}

function differs(a: Uint32Array, b: Uint32Array): boolean {
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return true;
  return false;
}
