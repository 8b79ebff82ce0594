/** Replays a recorded test by delivering the same messages, in the same order, to the current node program. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { within } from '../../base/within.ts';
import { type Connected, completionOf } from '../clients/completion.ts';
import type { TestEvent } from '../history.ts';
import { type JournalEvent, readJournal, trafficOf } from '../network/journal.ts';
import { seededServices } from '../network/services.ts';
import { Nodes, type NodeExit, lastWords } from '../nodes/nodes.ts';
import { resolveBin } from '../../base/modules/resolve-bin.ts';
import { NoAnswer } from '../../harness/wire/node-protocol/errors.ts';
import { checkedAnswer } from '../../harness/wire/node-protocol/form.ts';
import { type Body, shown } from '../../harness/wire/node-protocol/message.ts';
import { type Judged, type StoredTest, judgeTest, workloadOptions } from '../store/stored-test.ts';
import type { Ask } from '../../harness/wire/node-protocol/requests.ts';
import { workloadNamed } from '../workloads/workloads.ts';
import { type Pair, RecordedOrder, contentOf } from './recorded-order.ts';

export interface ReplayHooks {
  readonly signal: AbortSignal;
  readonly note: (line: string) => void;
  readonly progress?: (share: number) => void;
}

export interface Replayed extends Judged {
  /** The number of responses to clients. */
  readonly answers: number;
  /** The first response that differs from the recording, if any. */
  readonly first: Difference | undefined;
  readonly different: number;
  /** The numbers of inter-node messages that were recorded but not sent, and sent but not recorded. */
  readonly missing: number;
  readonly surplus: number;
  readonly crashed: readonly NodeExit[];
}

export interface Difference {
  /** The time in µs since the recorded test began. */
  readonly at: number;
  readonly node: string;
  readonly client: string;
  readonly request: Body | undefined;
  readonly recorded: Body;
  readonly said: Body | undefined;
}

/** Replays a test. `bin` overrides the recorded program, for example with a fixed version. */
export async function replayTest(
  stored: StoredTest,
  bin: string | undefined,
  { signal, note, progress }: ReplayHooks,
): Promise<Replayed> {
  const { test, folder, history } = stored;
  const program = await resolveBin(bin ?? test.bin);
  const record = await readJournal(folder);
  const logFolder = mkdtempSync(join(tmpdir(), 'hermes-replay-'));
  // The replay is meaningless once a node has crashed.
  const lost = new AbortController();
  const network = new RecordedOrder({
    services: seededServices(test.seed),
    signal: AbortSignal.any([signal, lost.signal]),
    ...(progress && { progress }),
  });
  const crashed: NodeExit[] = [];
  const broken: string[] = [];
  const nodes = new Nodes({
    names: test.nodes,
    bin: program,
    args: test.args,
    logFolder,
    network,
    nextName: () => '',
    onLog: () => {},
    onBroken: (why) => {
      broken.push(why);
      note(why);
    },
    onExit: (exit) => {
      crashed.push(exit);
      lost.abort();
      note(lastWords(exit));
    },
  });
  const pairs: Pair[] = [];
  try {
    nodes.spawn(test.nodes, true);
    for (const { restarted, events } of partsOf(record, history)) {
      await nodes.kill(restarted);
      nodes.spawn(restarted, true);
      for await (const pair of network.run(events)) pairs.push(pair);
    }
  } finally {
    await nodes.stop();
    rmSync(logFolder, { recursive: true, force: true });
  }
  const again = await historyOf(stored, pairs, record);
  const different = pairs.filter(
    ({ recorded, said }) => said === undefined || contentOf(said) !== contentOf(recorded.body),
  );
  const [first] = different;
  return {
    ...judgeTest({ test, history: again, broken, traffic: trafficOf(record) }),
    answers: pairs.length,
    different: different.length,
    first: first && differenceOf(first, record),
    missing: network.missing,
    surplus: network.surplus,
    crashed,
  };
}

interface Part {
  /** The nodes that the nemesis killed and restarted before these events. */
  readonly restarted: readonly string[];
  readonly events: readonly JournalEvent[];
}

/** Splits the recording at each node restart. */
function partsOf(record: readonly JournalEvent[], history: readonly TestEvent[]): Part[] {
  const starts = history.filter(({ process, f }) => process === 'nemesis' && f === 'start');
  const parts: Part[] = [];
  let [from, restarted]: [number, readonly string[]] = [0, []];
  for (const { time, value } of starts) {
    const found = record.findIndex(({ at }, i) => i >= from && at * 1000 >= time);
    const to = found < 0 ? record.length : found;
    parts.push({ restarted, events: record.slice(from, to) });
    [from, restarted] = [to, value as readonly string[]];
  }
  return [...parts, { restarted, events: record.slice(from) }];
}

/** Rebuilds the recorded history with the replayed responses. */
async function historyOf(
  { test, history }: StoredTest,
  pairs: readonly Pair[],
  record: readonly JournalEvent[],
): Promise<TestEvent[]> {
  const answers = new Map<string, Body | undefined>();
  for (const { recorded, said } of pairs)
    answers.set(`${recorded.dest} ${String(recorded.body.in_reply_to)}`, said);
  const requests = Map.groupBy(
    record.flatMap(({ message }) => message ?? []),
    ({ src }) => src,
  );
  const workload = workloadNamed(test.workload);
  const options = workloadOptions(test);
  const clients = new Map<string, Connected>();
  const connect = (via: string, node: string): Connected => {
    let next = 0;
    const own = requests.get(via) ?? [];
    const ask: Ask = async (type, _, form) => {
      while (own[next] !== undefined && own[next]?.body.type !== type) next++;
      const request = own[next++];
      const said = answers.get(`${via} ${String(request?.body.msg_id)}`);
      if (request === undefined || said === undefined) throw new NoAnswer('no response');
      return checkedAnswer(node, request.body, said, form);
    };
    return { workload, client: workload.connect(ask, node, options) };
  };
  const completions = new Map(
    history.flatMap((event) => (event.of === undefined ? [] : [[event.of, event]])),
  );
  const again = [...history];
  for (const invoked of history) {
    const { type, process, via = '', node = '', index } = invoked;
    const completed = completions.get(index);
    if (type !== 'invoke' || process === 'nemesis' || completed === undefined) continue;
    const client = within(clients, via, () => connect(via, node));
    const ending = await completionOf(client, invoked);
    // A response that timed out in the recording still counts as a timeout.
    if (completed.error === 'net-timeout') continue;
    const { error: _, exception: __, ...rest } = completed;
    again[completed.index] = { ...rest, value: invoked.value, ...ending };
  }
  return again;
}

function differenceOf({ at, recorded, said }: Pair, record: readonly JournalEvent[]): Difference {
  const { src: node, dest: client, body } = recorded;
  const asked = record.find(
    ({ message }) => message?.src === client && message.body.msg_id === body.in_reply_to,
  );
  return { at, node, client, request: asked?.message?.body, recorded: body, said };
}

/** Summarizes the replay and describes the first difference, if any. */
export function replayText({ answers, different, first, missing, surplus }: Replayed): string {
  const between =
    missing + surplus === 0
      ? ''
      : ` Inter-node traffic differed: ${missing} recorded messages were not sent, and ${surplus} additional ones were withheld.`;
  if (first === undefined) return `All ${answers} responses match the recording.${between}`;
  const { at, node, client, request, recorded, said } = first;
  return [
    `${different} of ${answers} responses differ from the recording. The first is from ${node} to ${client} at ${(at / 1e6).toFixed(3)} s:`,
    `  request   ${saying(request)}`,
    `  recorded  ${saying(recorded)}`,
    `  replayed  ${said === undefined ? 'no response' : saying(said)}`,
    ...(between === '' ? [] : [between.trim()]),
  ].join('\n');
}

function saying(body: Body | undefined): string {
  if (body === undefined) return '';
  const { msg_id: _, in_reply_to: __, ...content } = body;
  return shown(content, 160);
}
