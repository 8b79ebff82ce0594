/**
 * Implements `hermes diagram`, which draws part of a trace as a message sequence diagram. By default it shows the key
 * with the anomaly in an invalid run, or a single update in a valid one.
 */
import type { TraceEvent } from '../../base/trace-event.ts';
import { UserError } from '../../base/user-error.ts';
import { drawSvg } from '../../base/diagram/draw-svg.ts';
import { drawText } from '../../base/diagram/draw-text.ts';
import { checkOutput } from '../../history/check-output.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { readRun } from '../../runner/run/results/read-run.ts';
import { openClusterTrace, openRunTrace } from './read-trace.ts';

export interface DiagramRequest {
  /** The run to draw, as a path or any other reference that `hermes check` accepts. */
  readonly run: string | undefined;
  readonly store: string;
  /** A running cluster to draw instead of a stored run. */
  readonly cluster?: string | undefined;
  /** The key to draw, written as `k3` or `3`. */
  readonly key?: string | undefined;
  /** The start of the time range, in milliseconds since the run began. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  /** Whether to include messages that have no key. */
  readonly all?: boolean;
  readonly rows?: number | undefined;
  readonly svg?: string | undefined;
}

export interface Diagram {
  readonly title: string;
  readonly text: string;
  readonly key: string | null;
  readonly fromMs: number | null;
  readonly toMs: number | null;
  readonly svg: string | null;
}

/** The part of the trace that is drawn. */
interface Selection {
  readonly key?: string;
  readonly from?: number;
  readonly to?: number;
  /** The timestamp and the client operation, when a single update is drawn. */
  readonly ts?: string;
  readonly op?: number;
  /** Whether to draw keyless messages other than heartbeats. In log-based protocols, no message has a key. */
  readonly logged?: true;
}

/** The time in µs shown after the client's response, to include its consequences. */
const AFTER_US = 200_000;
/** The time in µs shown before an anomaly, to include its causes. */
const BEFORE_US = 20_000;

/** Draws the requested part of a run's or a cluster's trace. Throws a `UserError` if there is no trace. */
export async function diagramRun(request: DiagramRequest): Promise<Diagram> {
  const { all = false, rows, svg } = request;
  checkOutput(svg, 'svg', [request.run]);
  const { name, open, anomaly, quiet, wrong = [] } = await openSource(request);
  const userSelection = requestedSelection(request);
  const shownSelection =
    Object.keys(userSelection).length > 0
      ? userSelection
      : (anomaly ?? (await selectFirstWrite(await open())));
  const collected = await collectEvents(await open(), shownSelection, all ? [] : quiet, all);
  const events = collected.map((event): TraceEvent =>
    event.type === 'reply' && wrong.includes(event.op)
      ? { ...event, text: `${event.text} ✘`, outcome: 'fail' }
      : event,
  );
  if (events.length === 0)
    throw new UserError(
      'The trace has no events in that range.',
      'Widen --from and --to (milliseconds since the run began), or omit --key.',
    );
  const title = buildTitle(name, shownSelection);
  const options = {
    ...shownSelection,
    title,
    ...((all || shownSelection.logged) && { keyless: true }),
    ...(rows !== undefined && { rows }),
  };
  if (svg !== undefined) await writeAtomically(svg, [drawSvg(events, options)]);
  return {
    title,
    text: drawText(events, options),
    key: shownSelection.key ?? null,
    fromMs: shownSelection.from === undefined ? null : shownSelection.from / 1000,
    toMs: shownSelection.to === undefined ? null : shownSelection.to / 1000,
    svg: svg ?? null,
  };
}

interface Source {
  readonly name: string;
  open(): Promise<AsyncGenerator<TraceEvent>>;
  /** The part of the trace that contains the anomaly, if there is one. */
  readonly anomaly: Selection | undefined;
  /** The message kinds that are heartbeats. */
  readonly quiet: readonly string[];
  /** The operations whose responses are anomalous, with the ids that `clientEvents` gives them. */
  readonly wrong?: readonly number[];
}

async function openSource({ run, store, cluster }: DiagramRequest): Promise<Source> {
  if (cluster !== undefined)
    return {
      name: `cluster ${cluster}`,
      open: () => openClusterTrace(cluster),
      anomaly: undefined,
      quiet: [],
    };
  const { directory, plan, results } = await readRun(run, store);
  const evidence = results?.evidence ?? [];
  const times = evidence.map(({ time }) => time / 1000);
  const key = evidence.find((event) => event.key !== undefined)?.key;
  const span = { from: Math.min(...times) - BEFORE_US, to: Math.max(...times) + AFTER_US };
  return {
    name: `${plan.workload.name}, seed ${plan.seed}`,
    open: () => openRunTrace(directory),
    anomaly: key === undefined ? undefined : { key: `k${key}`, ...span },
    quiet: loadProtocol(plan.protocol)?.script.quietMessages ?? [],
    wrong: (results?.anomalies ?? []).flatMap(({ operations }) =>
      operations.slice(-1).map((index) => -index - 1),
    ),
  };
}

function requestedSelection({ key, from, to }: DiagramRequest): Selection {
  return {
    ...(key !== undefined && { key: /^\d+$/.test(key) ? `k${key}` : key }),
    ...(from !== undefined && { from: from * 1000 }),
    ...(to !== undefined && { to: to * 1000 }),
  };
}

/** Finds the first acknowledged write and selects it from its first message to its last. */
async function selectFirstWrite(events: AsyncGenerator<TraceEvent>): Promise<Selection> {
  const pendingWrites = new Map<string, { from: number; op: number; key: string; ts?: string }>();
  let isLogged = true;
  for await (const event of events) {
    if (event.type === 'request' && event.client !== undefined && event.text.startsWith('write ')) {
      const { node, key = '', text, at, op } = event;
      pendingWrites.set(`${node} ${key} ${text.slice('write '.length)}`, { from: at, op, key });
    } else if (event.type === 'state') {
      const write = pendingWrites.get(`${event.node} ${event.key} ${event.value}`);
      if (write !== undefined) write.ts ??= event.ts;
    } else if (event.type === 'send') isLogged &&= event.key === undefined;
    else if (event.type === 'reply' && event.outcome === 'ok') {
      const write = [...pendingWrites.values()].find(({ op }) => op === event.op);
      if (write === undefined) continue;
      const { from, op, key } = write;
      if (isLogged) return { from, op, key, to: event.at, logged: true };
      if (write.ts !== undefined) return { ...write, to: event.at + AFTER_US };
    }
  }
  return {};
}

/** Keeps only the events that will be drawn, because a trace may not fit in memory. */
async function collectEvents(
  events: AsyncGenerator<TraceEvent>,
  selection: Selection,
  quiet: readonly string[],
  all: boolean,
): Promise<TraceEvent[]> {
  const { from = -Infinity, to = Infinity } = selection;
  const shownEvents: TraceEvent[] = [];
  let heartbeat: TraceEvent | undefined;
  for await (const event of events) {
    if (event.at > to) break;
    if (event.at < from || event.type === 'input' || event.type === 'output') continue;
    if (!isSelected(event, selection)) continue;
    const isMessage = 'id' in event;
    if (!all && selection.logged && isMessage && quiet.includes(event.kind)) {
      heartbeat = event.type === 'receive' ? event : undefined;
      continue;
    }
    if (!all && !selection.logged && selection.key !== undefined && isMessage && !('key' in event))
      continue;
    // A heartbeat is drawn only if it caused the node to do something.
    if (heartbeat?.node === event.node && heartbeat.at === event.at && !isMessage)
      shownEvents.push(heartbeat);
    heartbeat = undefined;
    shownEvents.push(event);
  }
  return shownEvents;
}

/**
 * Returns whether an event belongs in the diagram: each of its key, timestamp and request must either be unset or match
 * the selection.
 */
function isSelected(event: TraceEvent, { key, ts, op }: Selection): boolean {
  if (key !== undefined && 'key' in event && event.key !== undefined && event.key !== key)
    return false;
  if (ts !== undefined && 'ts' in event && event.ts !== ts) return false;
  return op === undefined || !('op' in event) || event.op === op;
}

function buildTitle(name: string, { key, from, to, ts, op }: Selection): string {
  if (op !== undefined)
    return `${name}: one write of ${[key, ...(ts === undefined ? [] : [ts])].join(', ')}`;
  const ms = (us: number): string => (us / 1000).toFixed(3);
  const selection = [
    key,
    from === undefined ? undefined : `from ${ms(from)} ms`,
    to === undefined ? undefined : `to ${ms(to)} ms`,
  ].filter((part) => part !== undefined);
  return [name, selection.join(' ')].filter((part) => part !== '').join(': ');
}
