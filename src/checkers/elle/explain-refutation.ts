/** Presents the refutation of an isolation level as an anomaly, with one case for each possible order of the writes. */
import { firstWhere } from '../../base/first-where.ts';
import { plural } from '../../base/format.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import type { Anomaly } from '../verdict.ts';
import { WW } from './edges.ts';
import { type ExplainedEdge, explainStep } from './explain-edge.ts';
import type { Inference } from './inference.ts';
import type { Step } from './level-graph.ts';
import { STRICT, violationOf } from './levels.ts';
import { type Counterexample, involvedTxns } from './refutation.ts';
import { describeTxns, unwritten, valueText } from './txn-text.ts';

export interface CaseEdge extends ExplainedEdge {
  /**
   * For an edge that assumes an order of writes, the invocation index of the transaction that is assumed to have
   * written `key` before the edge's target did.
   */
  readonly earlierWriter?: number;
}

/** A forbidden cycle, and the order of writes under which it occurs. */
export interface RefutationCase {
  /** The assumed order of writes as a sentence, which is empty if the cycle occurs under every order. */
  readonly condition: string;
  /** The cycle in short form, such as `T1 ──rw x──▶ T2 ──wr y──▶ T1`. */
  readonly summary: string;
  readonly cycle: readonly CaseEdge[];
}

type NameOf = (t: number) => string;

/**
 * Converts a counterexample to an anomaly. `recorded` is the whole history, from which the counterexample may have been
 * reduced.
 */
export function refutationAnomaly(recorded: Txns, counterexample: Counterexample): Anomaly {
  const { inference, level, cycles } = counterexample;
  const txnIndices = involvedTxns(counterexample);
  const operations = txnIndices.map((t) => inference.txns.invoked[t] as number);
  const nameOf = (t: number): string => `T${txnIndices.indexOf(t) + 1}`;
  const cases = cycles.map((cycle) => explainCase(inference, cycle, nameOf));
  const unconditionalEdges = cases
    .flatMap(({ cycle }) => cycle)
    .filter((edge) => edge.earlierWriter === undefined);
  const subject = plural(txnIndices.length, 'transaction');
  const order = recorded.untimed === true ? 'the order of each client' : 'real-time order';
  const claim =
    level === STRICT
      ? `No serial order of these ${subject} explains their reads while respecting ${order}.`
      : `No commit order of ${txnIndices.length === 1 ? 'this transaction' : `these ${subject}`} satisfies ${level.model}.`;
  const introduction =
    cases.length === 1
      ? claim
      : `${claim} Every order of their writes leads to one of these cycles.`;
  const sentences = cases.flatMap(({ condition, cycle }) => [
    condition,
    ...cycle.map(({ why }) => why),
  ]);
  const indexOf = (event: number): number =>
    firstWhere(recorded.n, (t) => (recorded.invoked[t] as number) >= event);
  return {
    type: violationOf(level),
    why: [introduction, ...sentences].filter((sentence) => sentence !== '').join(' '),
    operations,
    detail: {
      introduction,
      cases,
      steps: [...new Map(unconditionalEdges.map((edge) => [edge.why, edge])).values()],
      transactions: describeTxns(recorded, operations.map(indexOf)),
    },
  };
}

function explainCase(inference: Inference, steps: readonly Step[], nameOf: NameOf): RefutationCase {
  const { of, key, keyNames } = inference.txns;
  const cycle = steps.map((step) => explainCaseEdge(inference, step, nameOf));
  const orders = steps.flatMap(({ assumes: [earlier, later] = [-1, -1] }) =>
    earlier < 0
      ? []
      : `${nameOf(of[earlier] as number)} wrote key ${keyNames[key[later] as number]} before ${nameOf(of[later] as number)} did`,
  );
  const arrows = cycle.map(
    ({ kind, key: name }, i) =>
      `──${kind}${name === undefined ? '' : ` ${name}`}──▶ ${nameOf((steps[i] as Step).to)}`,
  );
  return {
    condition: orders.length === 0 ? '' : `Suppose that ${[...new Set(orders)].join(', and ')}.`,
    summary: [nameOf((steps[0] as Step).from), ...arrows].join(' '),
    cycle,
  };
}

function explainCaseEdge(inference: Inference, step: Step, nameOf: NameOf): CaseEdge {
  const a = nameOf(step.from);
  const b = nameOf(step.to);
  if (step.assumes === undefined) return explainStep(inference, step, a, b);
  const { txns } = inference;
  const { invoked, of, v } = txns;
  const [earlier, later] = step.assumes;
  const key = txns.keyNames[txns.key[later] as number] as number | string;
  const isList = txns.kind === 'list-append';
  const writePhrase = `${isList ? 'appended' : 'wrote'} ${valueText(txns, later)} to`;
  const explain = (): string => {
    if (step.from === step.to)
      return `${a} ${writePhrase} key ${key}, but its own later read missed that write.`;
    if (earlier < 0)
      return `${a} read key ${key} ${isList ? 'as empty' : unwritten(txns)}; ${b} ${writePhrase} it afterwards.`;
    const value = valueText(txns, earlier);
    return step.kind === WW
      ? `${b} ${writePhrase} key ${key} after ${a}'s ${value}.`
      : `${a} read ${isList ? `key ${key} up to ${value}` : `${value} from key ${key}`}; ${b} ${writePhrase} it afterwards.`;
  };
  return {
    from: invoked[step.from] as number,
    to: invoked[step.to] as number,
    kind: step.kind === WW ? 'ww' : 'rw',
    key,
    value: earlier < 0 ? null : txns.nameOf(v[earlier] as number),
    next: txns.nameOf(v[later] as number),
    ...(earlier >= 0 && { earlierWriter: invoked[of[earlier] as number] as number }),
    why: explain(),
  };
}
