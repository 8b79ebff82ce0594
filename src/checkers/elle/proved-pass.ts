/**
 * The verdict on a history in which no anomaly was found. A serial order that keeps real time proves every model. If
 * registers have no such order, strict serializability is refuted. Planted violations must be found.
 */
import type { Txns } from '../../history/columnar/txns.ts';
import type { Judged as JudgedPart, Verdict } from '../verdict.ts';
import { type Judged, judge } from './judge.ts';
import { consistencyOf, mainName, refutedModels } from './models.ts';
import { NO_SERIAL_ORDER, noSerialOrder } from './no-serial-order.ts';
import { measurePower } from './power.ts';
import { type SerialOrder, serialOrder } from './serial-order.ts';
import { verifyAnomalies } from './verify-anomaly.ts';
import { MOST } from './verify-no-serial-order.ts';
import { verifySerialOrder } from './verify-serial-order.ts';
import type { KeyAssumption } from './version-order.ts';

/** The strongest model, strict serializability, by its main name. */
const STRICT = 'strong-serializable';

/** Is strict serializability asked for, by any of its names? */
export function isStrict(asked: readonly string[]): boolean {
  return asked.some((name) => mainName(name) === STRICT);
}

/** Judges a history without any anomaly that the models forbid, by looking for a serial order. */
export function provedPass(
  judged: Judged,
  asked: readonly string[],
  {
    keyAssumptions = [],
    verdictOnly = false,
  }: {
    readonly keyAssumptions?: readonly KeyAssumption[] | undefined;
    readonly verdictOnly?: boolean | undefined;
  },
  part: JudgedPart,
): Verdict {
  const { txns } = judged.inference;
  // For lists the anomalies decide strict serializability; for registers only a serial order does.
  const decides = isStrict(asked) && txns.kind === 'rw-register';
  const possible = !refutedModels(judged.found.keys()).has(STRICT);
  const wanted = possible && (decides || !verdictOnly);
  // Edges that come from assumptions about keys are no facts, so the order is looked for without them.
  const facts = wanted && keyAssumptions.length > 0 ? judge(txns) : judged;
  const order = wanted ? serialOrder(facts.inference, facts.order, facts.quick) : undefined;
  if (decides && order !== undefined && 'missing' in order && order.missing === 'none')
    return withoutOrder(txns, asked, order.near, part);
  if (verdictOnly) return { ...part, valid: true };
  const proof = proofOf(txns, order);
  if (proof.wrong !== undefined)
    return broken(part, `The serial order does not hold: ${proof.wrong}.`);
  const power = measurePower(txns, asked, keyAssumptions);
  if (power.found < power.planted)
    return broken(
      part,
      `Of ${power.planted} violations planted into copies of the history the checker found only ${power.found} (missed: ${power.missed.join(', ')}).`,
    );
  return {
    ...part,
    valid: true,
    checker: `${part.checker}; ${proof.text}`,
    ...(proof.events !== undefined && { serialOrder: proof.events }),
    ...(power.planted > 0 && { power: { planted: power.planted, found: power.found } }),
    ...(power.planted === 0 && { weak: true }),
  };
}

interface Proof {
  readonly text: string;
  readonly events?: Int32Array;
  readonly wrong?: string | undefined;
}

/** What the serial order proves, in words. One that was replayed proves every model. */
function proofOf(txns: Txns, order: SerialOrder | undefined): Proof {
  if (order === undefined || 'missing' in order) {
    const tried = order?.missing === 'unknown' ? 'was found' : 'keeps real time';
    return { text: `no serial order ${tried}: not refuted, not proved` };
  }
  const { found } = order;
  const events = new Int32Array(found.length);
  for (let i = 0; i < found.length; i++) events[i] = txns.invoked[found[i] as number] as number;
  return {
    wrong: verifySerialOrder(txns, found),
    text: `serial order found and played through: ${STRICT} is proved`,
    events,
  };
}

/** The verdict for registers without a serial order, though none of Elle's anomalies was found. */
function withoutOrder(
  txns: Txns,
  asked: readonly string[],
  near: number,
  part: JudgedPart,
): Verdict {
  const anomaly = noSerialOrder(txns, near);
  const { length } = anomaly.operations;
  if (length > MOST)
    return {
      ...part,
      valid: 'unknown',
      reason: 'budget',
      why: `What reads and real time force has no serial order, but the fewest transactions found that show it are ${length}, and of more than ${MOST} not all orders can be tried.`,
    };
  const wrong = verifyAnomalies(txns, [anomaly]);
  if (wrong !== undefined) return broken(part, `The evidence does not hold: ${wrong}.`);
  const found = { ...part.consistency?.found, [NO_SERIAL_ORDER]: 1 };
  const consistency = consistencyOf(asked, found, part.consistency?.keyAssumptions);
  return { ...part, valid: false, anomalies: [anomaly], consistency };
}

/** The verdict if evidence does not hold: a bug in the checker, so nothing is said about the history. */
export function broken(part: JudgedPart, why: string): Verdict {
  return {
    ...part,
    valid: 'unknown',
    reason: 'crashed-check',
    why: `${why} This is a bug in the checker.`,
  };
}
