/**
 * The state of a conflict-driven search: the choices made so far, and clauses that rule out combinations of choices
 * (Marques-Silva and Sakallah, 1999). A *literal* is one of the two orders of a pair of writes, and `literal ^ 1` is
 * the other. Each clause records the cycle or the clauses that it was derived from, so a failed search can list the
 * cycles that caused the failure.
 */
import { IntList, minusOnes } from '../../base/int-list.ts';
import type { Refutation, Step, WriteOrder } from './level-graph.ts';

/** A disjunction of literals, each of which orders two writes. Unit propagation watches the first two literals. */
export interface Clause {
  readonly literals: number[];
  /** The cycle that occurs if none of the literals holds. A learned clause has antecedents instead. */
  readonly cycle?: readonly Step[];
  readonly antecedents?: readonly Clause[];
}

export class Choices {
  /** The true literals, in the order in which they were assigned. */
  readonly trail = new IntList(1024);
  /** The length of the assignment trail before each decision. The number of entries is the current decision level. */
  readonly decisions = new IntList(1024);
  /** For each literal, the write that it orders first. The literal's negation orders that write second. */
  readonly #earlier = new IntList(1024);
  /** For each write, the head of a linked list of the literals that order it first. */
  readonly #firstLiteral: Int32Array;
  readonly #nextLiteral = new IntList(1024);
  /** The decision level at which each literal became true, or −1 if it is not true. */
  readonly #depth = new IntList(1024);
  /** The clause that forced each true literal during unit propagation. Literals that were decided have no entry. */
  readonly #reason = new Map<number, Clause>();
  readonly #watchers = new Map<number, Clause[]>();
  /** The number of literals visited so far, which counts toward the step limit of the search. */
  steps = 0;

  /** `micros` is the number of micro-operations in the history. */
  constructor(micros: number) {
    this.#firstLiteral = minusOnes(micros);
  }

  literalFor([earlier, later]: WriteOrder): number {
    let literal = this.#firstLiteral[earlier] as number;
    for (; literal >= 0; literal = this.#nextLiteral.items[literal] as number, this.steps++)
      if (this.laterOf(literal) === later) return literal;
    for (const write of [earlier, later]) {
      this.#nextLiteral.push(this.#firstLiteral[write] as number);
      this.#firstLiteral[write] = this.#earlier.push(write);
      this.#depth.push(-1);
    }
    return this.#earlier.length - 2;
  }

  earlierOf(literal: number): number {
    return this.#earlier.items[literal] as number;
  }

  laterOf(literal: number): number {
    return this.earlierOf(literal ^ 1);
  }

  decide(literal: number): void {
    this.decisions.push(this.trail.length);
    this.#assign(literal);
  }

  /** Assigns the literals that become forced once `literal` is true. Returns a violated clause, if there is one. */
  propagate(literal: number): Clause | undefined {
    const falsified = literal ^ 1;
    const clauses = this.#watchers.get(falsified);
    for (let i = (clauses?.length ?? 0) - 1; clauses !== undefined && i >= 0; i--) {
      const clause = clauses[i] as Clause;
      const { literals } = clause;
      if (literals[0] === falsified)
        [literals[0], literals[1]] = [literals[1] as number, falsified];
      const other = literals[0] as number;
      this.steps++;
      if (this.#isTrue(other)) continue;
      const open = literals.findIndex((each, at) => at > 1 && !this.#isTrue(each ^ 1));
      this.steps += open < 0 ? literals.length : open;
      if (open >= 0) {
        [literals[1], literals[open]] = [literals[open] as number, falsified];
        clauses[i] = clauses.at(-1) as Clause;
        clauses.pop();
        this.#watch(literals[1], clause);
      } else if (this.#isTrue(other ^ 1)) return clause;
      else this.#assign(other, clause);
    }
    return undefined;
  }

  /**
   * Learns a clause from a conflict, backjumps, and assigns the literal that the new clause forces. Returns the number
   * of assignments that were kept. At least one decision must have been made.
   */
  learn(conflict: Clause): number {
    const { literals, antecedents } = this.#resolve(conflict);
    literals.sort((a, b) => this.#depthOf(b) - this.#depthOf(a));
    const [forced, second] = literals as [number, number?];
    const keptLength = this.decisions.items[
      second === undefined ? 0 : this.#depthOf(second)
    ] as number;
    this.decisions.length = second === undefined ? 0 : this.#depthOf(second);
    while (this.trail.length > keptLength) {
      const literal = this.trail.items[--this.trail.length] as number;
      this.#depth.items[literal] = -1;
      this.#reason.delete(literal);
    }
    const learned = { literals, antecedents };
    if (second !== undefined) for (const literal of [forced, second]) this.#watch(literal, learned);
    this.#assign(forced, learned);
    return keptLength;
  }

  /**
   * Derives a learned clause by resolution, stopping when only one literal of the current decision level remains (the
   * first unique implication point).
   */
  #resolve(conflict: Clause): { literals: number[]; antecedents: Clause[] } {
    const literals: number[] = [];
    const antecedents: Clause[] = [];
    const seen = new Set<number>();
    let clause = conflict;
    let at = this.trail.length;
    let open = 0;
    for (;;) {
      antecedents.push(clause);
      this.steps += clause.literals.length;
      for (const literal of clause.literals) {
        if (this.#isTrue(literal) || seen.has(literal)) continue;
        seen.add(literal);
        if (this.#depthOf(literal) === this.decisions.length) open++;
        else if (this.#depthOf(literal) > 0) literals.push(literal);
      }
      do at--;
      while (!seen.has((this.trail.items[at] as number) ^ 1));
      const assigned = this.trail.items[at] as number;
      if (--open === 0) return { literals: [assigned ^ 1, ...literals], antecedents };
      clause = this.#reason.get(assigned) as Clause;
    }
  }

  /**
   * Returns the cycles that cause a conflict at decision level 0. Each cycle is listed after the cycles that it depends
   * on.
   */
  refutation(conflict: Clause): Refutation {
    const used = new Set([conflict]);
    for (const { literals, antecedents = [] } of used) {
      for (const clause of antecedents) used.add(clause);
      for (const literal of literals) {
        const reason = this.#reason.get(literal ^ 1);
        if (reason !== undefined) used.add(reason);
      }
    }
    return [...used].flatMap(({ cycle }) => (cycle === undefined ? [] : [cycle])).reverse();
  }

  #assign(literal: number, reason?: Clause): void {
    this.#depth.items[literal] = this.decisions.length;
    if (reason !== undefined) this.#reason.set(literal, reason);
    this.trail.push(literal);
  }

  #isTrue(literal: number): boolean {
    return (this.#depth.items[literal] as number) >= 0;
  }

  /** Returns the decision level at which a literal became false. */
  #depthOf(falseLiteral: number): number {
    return this.#depth.items[falseLiteral ^ 1] as number;
  }

  #watch(literal: number, clause: Clause): void {
    this.#watchers.getOrInsertComputed(literal, () => []).push(clause);
  }
}
