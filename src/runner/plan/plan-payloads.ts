/** Plans `--value-size`. */
import { isSimulated } from '../../base/deployment-facts.ts';
import { count } from '../../base/format.ts';
import type { PlanContext } from './plan-context.ts';
import { requireInteger } from './plan-numbers.ts';
import type { PlanRequest } from './plan-request.ts';
import type { Plan } from './plan.ts';

const MAX_VALUE_BYTES = 7_000_000;
/** A payload of this size has room for its header, so all elements of a list are equally long. */
const MIN_ELEMENT_BYTES = 20;
const MIXED_ELEMENT_BYTES = 4000;
/** A list of payloads is replaced after this many operations by default, because every read returns all of it. */
export const OPS_PER_LIST = 20;

type Sizes = Pick<Plan['workload'], 'valueBytes' | 'payloads' | 'opsPerKey'>;

export function planPayloads(
  request: PlanRequest,
  context: PlanContext,
  { opsPerKey, txnLength = 1 }: Pick<Plan['workload'], 'opsPerKey' | 'txnLength'>,
): Sizes {
  const { valueBytes: size = 0 } = request;
  const valueBytes =
    size === 'mixed' ? 0 : requireInteger('--value-size', size, 0, MAX_VALUE_BYTES);
  if (size === 0 || explainNoPayloads(context) !== undefined) return { valueBytes, opsPerKey };
  const { maxValueBytes = 0 } = context.subject.target;
  // One request may carry all the values of a transaction.
  const limit = Math.floor(Math.min(maxValueBytes, MAX_VALUE_BYTES) / txnLength);
  if (context.workload.needs.includes('append'))
    return planElements(valueBytes, limit, request.opsPerKey ?? OPS_PER_LIST);
  if (size === 'mixed')
    return { valueBytes: limit, payloads: { bytes: limit, mixed: true }, opsPerKey };
  return { valueBytes, payloads: { bytes: Math.min(valueBytes, limit) }, opsPerKey };
}

/** The limit applies to a whole list. It takes on many sizes as it grows, so `mixed` need not vary its elements. */
function planElements(requested: number, limit: number, opsPerKey: number): Sizes {
  const share = opsPerKey === 0 ? 0 : Math.floor(limit / opsPerKey);
  const bytes = Math.max(MIN_ELEMENT_BYTES, Math.min(requested || MIXED_ELEMENT_BYTES, share));
  return { valueBytes: requested || bytes, payloads: { bytes }, opsPerKey };
}

/** Returns why a run cannot have payloads, or undefined if it can. */
export function explainNoPayloads(context: PlanContext): string | undefined {
  const { workload, subject, client, system } = context;
  if (workload.opaqueValues !== true)
    return `the workload ${workload.name} does not declare opaqueValues`;
  if (isSimulated(context)) return 'the simulator only pads registers, to a fixed size';
  if (client !== undefined) return 'a --client program may not be able to store text';
  if (!subject.target.maxValueBytes) return `${system} does not declare maxValueBytes`;
  return undefined;
}

export function describePayloads({ workload: { payloads } }: Plan): string[] {
  if (payloads === undefined) return [];
  return [payloads.mixed ? 'values of mixed sizes' : `values of ${count(payloads.bytes)} bytes`];
}

export function warnOfNoPayloads({ valueBytes }: PlanRequest, context: PlanContext): string[] {
  const reason = valueBytes ? explainNoPayloads(context) : undefined;
  return reason === undefined ? [] : [`--value-size generates no payloads, because ${reason}`];
}

export function warnOfReducedSize({ workload, system }: Plan): string[] {
  const { valueBytes, payloads, name } = workload;
  if (payloads === undefined || payloads.bytes >= valueBytes) return [];
  return [
    `--value-size is reduced to ${payloads.bytes}, the limit of ${system} for the workload ${name}`,
  ];
}
