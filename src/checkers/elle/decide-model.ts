/** Proves or refutes consistency models for a history in which Elle's rules found no anomaly that they forbid. */
import type { TxnAnalysis } from './analyze.ts';
import { type Decision, decideLevel } from './decide-level.ts';
import { inferAppend } from './infer-append.ts';
import { inferRegister } from './infer-register.ts';
import type { Inference } from './inference.ts';
import { LEVELS, type Level, STRICT, needsSearch, violationOf } from './levels.ts';
import { forbiddenBy, implies, isDecidedByAnomalies, refutedModels, refutes } from './models.ts';
import type { Counterexample } from './refutation.ts';

export type ModelDecision =
  | {
      readonly outcome: 'proved';
      /**
       * An isolation level that was proved and that implies the model. It is absent if the absence of anomalies already
       * proves the model.
       */
      readonly level?: Level;
      readonly order?: Int32Array;
    }
  | { readonly outcome: 'refuted'; readonly counterexample: Counterexample }
  | { readonly outcome: 'open' };

export class ModelDecider {
  readonly #analysis: TxnAnalysis;
  readonly #maxSteps: number | undefined;
  /** The isolation levels that no anomaly found by Elle's rules has refuted. */
  readonly #levels: readonly Level[];
  readonly #decisions = new Map<string, Decision>();
  #unconditionalInference: Inference | undefined;

  constructor(analysis: TxnAnalysis, maxSteps?: number) {
    const violatedModels = refutedModels(analysis.found.keys());
    this.#analysis = analysis;
    this.#maxSteps = maxSteps;
    this.#levels = LEVELS.filter(({ model }) => !violatedModels.has(model));
    if (analysis.strict !== undefined) this.#decisions.set(this.#keyOf(STRICT), analysis.strict);
  }

  /**
   * Proves or refutes a consistency model. Stronger isolation levels are tried first, because their extra constraints
   * make the search faster and because most systems provide more than they promise.
   */
  decide(model: string): ModelDecision {
    const forbiddenAnomalies = forbiddenBy([model]);
    const sufficientLevels = this.#levels.filter((level) => implies(level.model, model));
    const necessaryLevels = this.#levels.filter((level) =>
      refutes(violationOf(level), forbiddenAnomalies),
    );
    const equivalentLevel = sufficientLevels.find((level) => necessaryLevels.includes(level));
    const isWorthTrying = (level: Level): boolean =>
      level === STRICT ||
      (equivalentLevel ? level.rule === equivalentLevel.rule : !isDecidedByAnomalies(model));
    for (const level of sufficientLevels.filter(isWorthTrying)) {
      const decision = this.#decideLevel(level);
      if (decision.outcome === 'proved') return { ...decision, level };
    }
    if (isDecidedByAnomalies(model)) return { outcome: 'proved' };
    for (const level of necessaryLevels.filter(
      (each) => each === equivalentLevel || !needsSearch(each),
    )) {
      const decision = this.#decideLevel(level);
      if (decision.outcome === 'refuted')
        return {
          outcome: 'refuted',
          counterexample: { inference: this.#inference(), level, cycles: decision.cycles },
        };
    }
    return { outcome: 'open' };
  }

  #decideLevel(level: Level): Decision {
    return this.#decisions.getOrInsertComputed(this.#keyOf(level), () =>
      decideLevel(this.#inference(), level, this.#maxSteps),
    );
  }

  /**
   * Returns the cache key for a level's decision. If all transactions are concurrent, a real-time level is equivalent
   * to its strong-session variant, so the two share a key.
   */
  #keyOf({ rule, order }: Level): string {
    const isTimed = this.#analysis.inference.txns.barrierFirst.length > 0;
    return `${rule} ${order === 'realtime' && !isTimed ? 'process' : order}`;
  }

  /**
   * Returns the dependencies inferred without key assumptions such as `linearizable-keys`, because an isolation level
   * must be decided from the history alone.
   */
  #inference(): Inference {
    const { inference } = this.#analysis;
    const infer = inference.txns.kind === 'list-append' ? inferAppend : inferRegister;
    return (this.#unconditionalInference ??=
      inference.versions === undefined ? inference : infer(inference.txns));
  }
}
