/** Replays a recorded test by delivering the same messages, in the same order, to the current node program. */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type WorkloadClient, performOperation } from '../clients/completion.ts';
import type { TestEvent } from '../history.ts';
import { type JournalEvent, readJournal, countTraffic } from '../network/journal.ts';
import { seededServices } from '../network/services.ts';
import { Nodes, type NodeExit, describeExit } from '../nodes/nodes.ts';
import { resolveBin } from '../../base/modules/resolve-bin.ts';
import { ResponseTimeout } from '../../cluster/wire/node-protocol/errors.ts';
import { validateResponse } from '../../cluster/wire/node-protocol/schema.ts';
import { type Body, formatValue } from '../../cluster/wire/node-protocol/message.ts';
import {
  type Analysis,
  type StoredTest,
  checkTest,
  workloadOptions,
} from '../store/stored-test.ts';
import type { SendRequest } from '../../cluster/wire/node-protocol/requests.ts';
import { getWorkload } from '../workloads/workloads.ts';
import { type ReplayedMessage, RecordedOrder, contentKey } from './recorded-order.ts';

export interface ReplayHooks {
  readonly signal: AbortSignal;
  readonly note: (line: string) => void;
  readonly progress?: (share: number) => void;
}

export interface ReplayResult extends Analysis {
  /** The number of responses that clients received in the recorded test. */
  readonly answers: number;
  /** The first response that differs from the recording, if any. */
  readonly first: Difference | undefined;
  readonly different: number;
  /**
   * `missing` counts the recorded messages that the nodes did not send again, and `surplus` the messages that they sent
   * only in the replay.
   */
  readonly missing: number;
  readonly surplus: number;
  readonly crashed: readonly NodeExit[];
}

export interface Difference {
  /** The time at which the response was delivered, in µs since the recorded test began. */
  readonly at: number;
  readonly node: string;
  readonly client: string;
  readonly request: Body | undefined;
  readonly recorded: Body;
  /** The response in the replay, or undefined if the node sent none. */
  readonly said: Body | undefined;
}

/** Replays a test. `bin` overrides the recorded program, for example with a fixed version. */
export async function replayTest(
  stored: StoredTest,
  bin: string | undefined,
  { signal, note, progress }: ReplayHooks,
): Promise<ReplayResult> {
  const { test, dir, history } = stored;
  const program = await resolveBin(bin ?? test.bin);
  const record = await readJournal(dir);
  using logDir = mkdtempDisposableSync(join(tmpdir(), 'hermes-replay-'));
  // The replay is meaningless once a node has crashed.
  const crash = new AbortController();
  const network = new RecordedOrder({
    services: seededServices(test.seed),
    signal: AbortSignal.any([signal, crash.signal]),
    ...(progress && { progress }),
  });
  const crashed: NodeExit[] = [];
  const broken: string[] = [];
  const nodes = new Nodes({
    names: test.nodes,
    bin: program,
    args: test.args,
    logDir: logDir.path,
    network,
    nextName: () => '',
    onLog: () => {},
    onViolation: (why) => {
      broken.push(why);
      note(why);
    },
    onExit: (exit) => {
      crashed.push(exit);
      crash.abort();
      note(describeExit(exit));
    },
  });
  const pairs: ReplayedMessage[] = [];
  try {
    nodes.spawn(test.nodes, true);
    for (const { restarted, events } of splitAtRestarts(record, history)) {
      await nodes.kill(restarted);
      nodes.spawn(restarted, true);
      for await (const pair of network.run(events)) pairs.push(pair);
    }
  } finally {
    await nodes.stop();
  }
  const replayedHistory = await rebuildHistory(stored, pairs, record);
  const different = pairs.filter(
    ({ recorded, actual }) =>
      actual === undefined || contentKey(actual) !== contentKey(recorded.body),
  );
  const [first] = different;
  return {
    ...checkTest({ test, history: replayedHistory, broken, traffic: countTraffic(record) }),
    answers: pairs.length,
    different: different.length,
    first: first && buildDifference(first, record),
    missing: network.missing,
    surplus: network.surplus,
    crashed,
  };
}

interface Segment {
  /** The nodes that the nemesis killed and restarted just before this segment of the recording. */
  readonly restarted: readonly string[];
  readonly events: readonly JournalEvent[];
}

/** Splits the recording at each node restart. */
function splitAtRestarts(
  record: readonly JournalEvent[],
  history: readonly TestEvent[],
): Segment[] {
  const starts = history.filter(({ process, f }) => process === 'nemesis' && f === 'start');
  const parts: Segment[] = [];
  let from: number = 0;
  let restarted: readonly string[] = [];
  for (const { time, value } of starts) {
    const found = record.findIndex(({ at }, i) => i >= from && at * 1000 >= time);
    const to = found < 0 ? record.length : found;
    parts.push({ restarted, events: record.slice(from, to) });
    [from, restarted] = [to, value as readonly string[]];
  }
  return [...parts, { restarted, events: record.slice(from) }];
}

/** Rebuilds the recorded history with the replayed responses. */
async function rebuildHistory(
  { test, history }: StoredTest,
  pairs: readonly ReplayedMessage[],
  record: readonly JournalEvent[],
): Promise<TestEvent[]> {
  const responses = new Map<string, Body | undefined>();
  for (const { recorded, actual } of pairs)
    responses.set(`${recorded.dest} ${String(recorded.body.in_reply_to)}`, actual);
  const requests = Map.groupBy(
    record.flatMap(({ message }) => message ?? []),
    ({ src }) => src,
  );
  const workload = getWorkload(test.workload);
  const options = workloadOptions(test);
  const clients = new Map<string, WorkloadClient>();
  const connect = (via: string, node: string): WorkloadClient => {
    let next = 0;
    const clientRequests = requests.get(via) ?? [];
    const send: SendRequest = async (type, _, schema) => {
      while (clientRequests[next] !== undefined && clientRequests[next]?.body.type !== type) next++;
      const request = clientRequests[next++];
      const output = responses.get(`${via} ${String(request?.body.msg_id)}`);
      if (request === undefined || output === undefined) throw new ResponseTimeout('no response');
      return validateResponse(node, request.body, output, schema);
    };
    return { workload, client: workload.connect(send, node, options) };
  };
  const completions = new Map(
    history.flatMap((event) => (event.of === undefined ? [] : [[event.of, event]])),
  );
  const replayedHistory = [...history];
  for (const invoked of history) {
    const { type, process, via = '', node = '', index } = invoked;
    const completed = completions.get(index);
    if (type !== 'invoke' || process === 'nemesis' || completed === undefined) continue;
    const client = clients.getOrInsertComputed(via, () => connect(via, node));
    const completion = await performOperation(client, invoked);
    // A response that timed out in the recording still counts as a timeout.
    if (completed.error === 'net-timeout') continue;
    const { error: _, exception: __, ...rest } = completed;
    replayedHistory[completed.index] = { ...rest, value: invoked.value, ...completion };
  }
  return replayedHistory;
}

function buildDifference(
  { at, recorded, actual }: ReplayedMessage,
  record: readonly JournalEvent[],
): Difference {
  const { src: node, dest: client, body } = recorded;
  const requestEvent = record.find(
    ({ message }) => message?.src === client && message.body.msg_id === body.in_reply_to,
  );
  return { at, node, client, request: requestEvent?.message?.body, recorded: body, said: actual };
}

/** Summarizes the replay and describes the first difference, if any. */
export function formatReplay({
  answers: responses,
  different,
  first,
  missing,
  surplus,
}: ReplayResult): string {
  const trafficNote =
    missing + surplus === 0
      ? ''
      : ` Inter-node traffic differed: ${missing} recorded messages were not sent, and ${surplus} additional ones were withheld.`;
  if (first === undefined) return `All ${responses} responses match the recording.${trafficNote}`;
  const { at, node, client, request, recorded, said } = first;
  return [
    `${different} of ${responses} responses differ from the recording. The first is from ${node} to ${client} at ${(at / 1e6).toFixed(3)} s:`,
    `  request   ${formatBody(request)}`,
    `  recorded  ${formatBody(recorded)}`,
    `  replayed  ${said === undefined ? 'no response' : formatBody(said)}`,
    ...(trafficNote === '' ? [] : [trafficNote.trim()]),
  ].join('\n');
}

function formatBody(body: Body | undefined): string {
  if (body === undefined) return '';
  const { msg_id: _, in_reply_to: __, ...content } = body;
  return formatValue(content, 160);
}
