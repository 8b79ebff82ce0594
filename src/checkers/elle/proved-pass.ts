/**
 * Builds the verdict for a history in which no anomaly was found. A serial order that respects real time proves every
 * model, and a register history without one is not strictly serializable. The self-check must also pass.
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

/** The canonical name of the strongest model, strict serializability. */
const STRICT = 'strong-serializable';

/** Returns whether strict serializability was requested under any of its names. */
export function isStrict(asked: readonly string[]): boolean {
  return asked.some((name) => mainName(name) === STRICT);
}

/** Completes the check of a history with no forbidden anomalies by searching for a serial order. */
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
  // For lists, the absence of anomalies proves strict serializability. For registers, only a serial order does.
  const decides = isStrict(asked) && txns.kind === 'rw-register';
  const possible = !refutedModels(judged.found.keys()).has(STRICT);
  const wanted = possible && (decides || !verdictOnly);
  // Edges derived from key assumptions are not facts, so search for the order without them.
  const facts = wanted && keyAssumptions.length > 0 ? judge(txns) : judged;
  const order = wanted ? serialOrder(facts.inference, facts.order, facts.quick) : undefined;
  if (decides && order !== undefined && 'missing' in order && order.missing === 'none')
    return withoutOrder(txns, asked, order.near, part);
  if (verdictOnly) return { ...part, valid: true };
  const proof = proofOf(txns, order);
  if (proof.wrong !== undefined)
    return broken(part, `The serial order failed verification: ${proof.wrong}.`);
  const power = measurePower(txns, asked, keyAssumptions);
  if (power.found < power.planted)
    return broken(
      part,
      `The self-check detected only ${power.found} of the ${power.planted} violations injected into copies of the history (missed: ${power.missed.join(', ')}).`,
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

/** Describes what the serial order proves. An order that replays correctly proves every model. */
function proofOf(txns: Txns, order: SerialOrder | undefined): Proof {
  if (order === undefined || 'missing' in order) {
    const tried = order?.missing === 'unknown' ? 'was found' : 'respects real time';
    return { text: `no serial order ${tried}: neither refuted nor proved` };
  }
  const { found } = order;
  const events = new Int32Array(found.length);
  for (let i = 0; i < found.length; i++) events[i] = txns.invoked[found[i] as number] as number;
  return {
    wrong: verifySerialOrder(txns, found),
    text: `serial order found and replayed: ${STRICT} is proved`,
    events,
  };
}

/** Builds the verdict for a register history that has no serial order but none of Elle's anomalies. */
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
      why: `The constraints from reads and real time admit no serial order, but the smallest counterexample has ${length} transactions, and at most ${MOST} can be verified exhaustively.`,
    };
  const wrong = verifyAnomalies(txns, [anomaly]);
  if (wrong !== undefined) return broken(part, `The evidence failed verification: ${wrong}.`);
  const found = { ...part.consistency?.found, [NO_SERIAL_ORDER]: 1 };
  const consistency = consistencyOf(asked, found, part.consistency?.keyAssumptions);
  return { ...part, valid: false, anomalies: [anomaly], consistency };
}

/** Builds the unknown verdict for evidence that fails verification, which indicates a bug in the checker. */
export function broken(part: JudgedPart, why: string): Verdict {
  return {
    ...part,
    valid: 'unknown',
    reason: 'crashed-check',
    why: `${why} This is a bug in the checker.`,
  };
}
