/**
 * Checks that a message is polled only after its sender has committed. A transaction must not poll its own message
 * (`precommitted-read`), and the dependencies from senders to pollers must not form a cycle, either alone (`G1c`) or
 * with real time (`G1c-realtime`). The offsets do not order transactions, because Kafka interleaves their writes.
 */
import type { Call } from '../calls.ts';
import type { LogFindings } from './kafka-findings.ts';
import { type LogRecord, type LogRecords, forEachRecord } from './kafka-records.ts';
import { OrderGraph, cycleEdges } from './order-graph.ts';
import { nameOperation } from './property.ts';
import { NONE } from '../value-index.ts';

export function checkDependencies(records: LogRecords, findings: LogFindings): void {
  const { calls, polled, ranks } = records;
  const senderOf = (poll: number): number =>
    records.sendOf(poll) === NONE ? NONE : records.operationOf(records.sendOf(poll));
  let runsBackwards = false;
  forEachRecord(polled, (poll) => {
    const sender = senderOf(poll);
    const poller = records.operationOf(poll);
    if (sender === poller) findings.add('precommitted-read', [poll], explainOwnMessage);
    else
      runsBackwards ||= sender !== NONE && (ranks[sender] as number) >= (ranks[poller] as number);
  });
  // The order of the ranks respects real time, so a cycle needs a dependency that runs against that order.
  if (!runsBackwards) return;
  const graph = new OrderGraph(calls, 0, polled.length);
  forEachRecord(polled, (poll) => {
    const sender = senderOf(poll);
    if (sender === NONE || sender === records.operationOf(poll)) return;
    if (!records.isFailed(records.sendOf(poll)) && !records.isFailed(poll))
      graph.addEdge(sender, records.operationOf(poll));
  });
  const cycle = graph.findCycle();
  if (cycle === undefined) return;
  const edges = cycleEdges(cycle);
  const polls = edges.map(([a, b]) => {
    const found = polled
      .view()
      .find((poll) => records.callOf(poll) === b && calls[senderOf(poll)] === a);
    return found === undefined ? undefined : records.at(found);
  });
  const steps = edges.map(([a, b], i) => explainOrder(a, b, polls[i]));
  const type = polls.includes(undefined) ? 'G1c-realtime' : 'G1c';
  findings.addCycle(
    type,
    cycle,
    `${steps.join(', and ')}. A message is visible only after its sender commits, so no order of these operations is possible.`,
  );
}

function explainOwnMessage({ call, message, key }: LogRecord): string {
  return `${nameOperation(call)} polled its own message ${message} from log ${key} before it had committed.`;
}

/** Explains why `a` must precede `b`: either `b` polled a message of `a`, or `b` began later. */
function explainOrder(a: Call, b: Call, poll: LogRecord | undefined): string {
  return poll === undefined
    ? `${nameOperation(a)} completed before ${nameOperation(b)} began`
    : `${nameOperation(a)} sent ${poll.message} to log ${poll.key}, which ${nameOperation(b)} polled`;
}
