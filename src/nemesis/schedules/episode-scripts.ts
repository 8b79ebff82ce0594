/**
 * Draws the episodes whose faults depend on each other: catch-ups, crashes of the leader under large values, disk
 * errors in a maintenance operation, and failed fsyncs before a power loss.
 * A node that independent faults stop misses only a few small updates, and so never needs a state transfer.
 */
import { given } from '../../base/given.ts';
import type { NodeName } from '../../base/operation.ts';
import type { Random } from '../../base/random.ts';
import { killsNodes } from '../constraints.ts';
import { NEW_FILE } from '../disk-operations.ts';
import { type Fault, type FaultKind, withHealing } from '../fault.ts';
import type { Due, Trigger, Waits } from '../timing.ts';
import { withMaintenance, withTrigger } from '../timing-access.ts';
import { allowsShape, type FaultChoice } from '../nemesis.ts';
import { retarget } from '../retarget.ts';
import { drawFault } from './episode-faults.ts';
import { type EpisodeOptions, WAIT_FAILOVERS } from './episode-options.ts';
import type { Shape } from './episode-shapes.ts';

export const CATCH_UP = 'catch-up';

/** One fault of a script. Its `atNs` is relative to the start of the episode. */
export interface ScriptedFault {
  readonly fault: Fault;
  readonly seeksLeader?: true;
}

export interface Script {
  readonly name: string;
  /** Each variant is drawn once before any repeats. */
  draw(): ScriptedFault[];
}

interface Draw extends EpisodeOptions {
  readonly random: Random;
  /** Returns those of the kinds that the run may inject into one node. */
  readonly select: (...kinds: FaultKind[]) => FaultKind[];
}

/** The second event of a catch-up, and what happens while the node lags. */
interface Variant {
  readonly event: 'step' | 'restart' | 'maintenance' | 'leader';
  readonly meanwhile: 'restarts' | 'second lag' | 'nothing';
}

/** Times are in failovers. A lag is long enough for the others to replace the node as their leader, and to write. */
const LAG = 0.8;
const BRIEF = 0.03;
/** The time that the second follower gets to catch up before the first one returns. */
const HEAD_START = 0.5;
/** The second event follows the start of the node by one of these, because the length of a catch-up is unknown. */
const DELAYS = [0.1, 0.2, 0.4];
const TIMED_EVENTS = 3;
/** Each crash comes this many disk operations later than the previous one, so that the node still lags after the early ones. */
const STEP_STRIDE = 3;
const STEP_CRASHES = 5;
/** The number of catch-ups with two lagging followers in each cycle of the variants. */
const SECOND_LAG_WEIGHT = 3;
/** Other threads and nodes continue for this long after the disk has stopped. */
const STALL_MS = 200;
/** If a run may not kill a node, it crashes the leader under large values with this fault. */
const POWER_LOSS: Shape = { kind: 'power', shape: 'minority' };
const TOTAL_POWER_LOSS: Shape = { kind: 'power', shape: 'all' };
const DISK_ERRORS = ['full', 'eio'];
/** This is enough for several attempts of a maintenance operation. */
const FAILED_DISK_NS = 1e9;
/** The scripts set their own lengths. */
const STYLE = { lengths: [1], strength: 1 };
/** The script decides when such a fault occurs, so it raises the load but does not wait for it. */
const AT_ONCE: Trigger = { type: 'busy', timeoutNs: 0 };
const LAG_BYTES = 4e6;
/** This outlasts the wait for a disk operation. */
const CRASH_BYTES = 16e6;

/** Returns the scripts for which the run has the faults, in the order in which it repeats them. */
export function listScripts(
  random: Random,
  choices: readonly FaultChoice[],
  isLimited: boolean,
  options: EpisodeOptions,
): Script[] {
  const { scripts, nodes, maintenance } = options;
  if (scripts === undefined) return [];
  const shape = nodes.length === 1 ? 'all' : 'one';
  const select: Draw['select'] = (...kinds) =>
    kinds.filter((kind) => allowsShape(choices, { kind, shape }));
  const draw = { ...options, random, select };
  const cycle = <T>(
    name: string,
    variants: T[],
    use: (variant: T) => ScriptedFault[],
  ): Script[] => {
    let turn = 0;
    const drawNext = (): ScriptedFault[] => use(variants[turn++ % variants.length] as T);
    return variants.length === 0 ? [] : [{ name, draw: drawNext }];
  };
  const isReplicated = nodes.length >= 3;
  const kill: Shape = { kind: 'kill', shape };
  const crash = [kill, POWER_LOSS].find((each) => allowsShape(choices, each));
  const errors = DISK_ERRORS.filter((error) =>
    allowsShape(choices, { kind: 'disk', shape: error }),
  );
  const mayFail = isReplicated && select('partition').length > 0 && errors.length > 0;
  // A run that fills a time limit has the time for further attempts.
  const crashSteps = isLimited ? [NEW_FILE, NEW_FILE, NEW_FILE, undefined] : [NEW_FILE];
  const variants = isReplicated ? random.shuffle(listVariants(draw)) : [];
  // A round of a hunt may have time for only one catch-up, and other rounds lack the disks for this variant.
  const first = isLimited ? variants.findIndex(({ event }) => event === 'step') : -1;
  if (first > 0) variants.unshift(...variants.splice(first, 1));
  const catchUps = cycle(CATCH_UP, variants, (each) => drawCatchUp(draw, each, isLimited));
  const crashes = cycle(
    'crash under large values',
    crash && scripts.valueBytes !== undefined ? [crash] : [],
    (each) => crashSteps.map((step, i) => drawBulkCrash(draw, each, step, i)),
  );
  const failures = cycle(
    'disk error in maintenance',
    mayFail
      ? errors.flatMap((error) => random.shuffle(maintenance).map((name) => ({ name, error })))
      : [],
    ({ name, error }) => drawFailedMaintenance(draw, name, error),
  );
  const failsSyncs = options.failsSyncs && allowsShape(choices, TOTAL_POWER_LOSS);
  const syncs = cycle('failed fsyncs', failsSyncs ? [draw] : [], drawFailedSyncs);
  // With a time limit, the disk error comes first, because it is brief. Without one, the crashes do, because a crash at
  // a disk operation would have to wait for the follower of a catch-up.
  return isLimited
    ? [...failures, ...catchUps, ...crashes, ...syncs, ...catchUps]
    : [...crashes, ...catchUps, ...failures, ...syncs];
}

function listVariants(draw: Draw): Variant[] {
  const { select, scripts, nodes, maintenance } = draw;
  const stops = select('kill', 'restart').length > 0;
  const lags = stops || select('partition').length > 0;
  const sparesOthers = scripts?.sparesOthers === true;
  const events = [
    ...(select('restart').length > 0 ? ['restart' as const] : []),
    ...(lags && maintenance.length > 0 ? ['maintenance' as const] : []),
    ...(lags && !sparesOthers ? ['leader' as const] : []),
  ];
  // A restart discards the part of the log that a node keeps in memory, so the follower then needs a snapshot.
  const usual = stops && !sparesOthers ? 'restarts' : 'nothing';
  const step = scripts?.seesSteps && select('kill').length > 0 && ({ event: 'step' } as const);
  const second = nodes.length >= 5 && lags && !sparesOthers;
  return [
    ...events.map((event): Variant => {
      return { event, meanwhile: draw.random.pick([usual, 'nothing']) };
    }),
    // A state transfer has many steps, of which one catch-up reaches only some.
    ...(step ? Array<Variant>(STEP_STRIDE).fill({ ...step, meanwhile: usual }) : []),
    ...(second
      ? Array<Variant>(SECOND_LAG_WEIGHT).fill({ event: 'leader', meanwhile: 'second lag' })
      : []),
  ];
}

function drawCatchUp(
  draw: Draw,
  { event, meanwhile }: Variant,
  isLimited: boolean,
): ScriptedFault[] {
  const { random, select, nodes, fixedLeader, failoverNs } = draw;
  const followers = random.shuffle(nodes.slice(fixedLeader ? 1 : 0));
  const [node, second] = followers as [NodeName, NodeName];
  const stops = select('kill', 'restart');
  const lags = select('kill', 'restart', 'partition');
  // Only a restart shows the disk operations of a recovery. The one catch-up of a short run also provides its graceful restart.
  const causes =
    !isLimited && stops.includes('restart') ? select('restart') : event === 'step' ? stops : lags;
  const lag = drawOn(draw, node, causes, LAG);
  // A node with its data in memory starts its copy again after each event.
  const maxEvents = draw.scripts?.sparesOthers && !isLimited ? 2 : Infinity;
  const enclosed: Fault[] = [];
  let endNs = lag.forNs;
  const enclose = (fault: Fault, gap: number): void => {
    enclosed.push({ ...fault, atNs: endNs });
    endNs += fault.forNs + Math.round(gap * failoverNs);
  };
  if (meanwhile === 'second lag') enclose(drawOn(draw, second, lags, LAG), HEAD_START);
  if (meanwhile === 'restarts')
    for (const other of followers.slice(1)) enclose(drawOn(draw, other, stops, BRIEF), BRIEF);
  const first: Fault = {
    ...withoutRestartWait(lag),
    ...planLargeValues(draw, LAG_BYTES),
    forNs: endNs,
    waits: [AT_ONCE],
    end: { type: enclosed.length > 0 ? 'enclosed' : 'duration' },
  };
  const events = drawEvents(draw, event, node, second)
    .slice(0, maxEvents)
    .map(({ fault, seeksLeader }) => {
      const atNs = endNs + fault.atNs;
      endNs = atNs + fault.forNs;
      return { fault: { ...fault, atNs }, ...(seeksLeader && { seeksLeader }) };
    });
  return [...[first, ...enclosed].map((fault) => ({ fault })), ...events];
}

/** Returns the second event and its repetitions, which occur only while the node lags. The `atNs` of each is its delay after the previous fault. */
function drawEvents(
  draw: Draw,
  event: Variant['event'],
  node: NodeName,
  other: NodeName,
): ScriptedFault[] {
  const { random, select, nodes, fixedLeader, failoverNs, maintenance } = draw;
  const delayNs = Math.round(random.pick(DELAYS) * failoverNs);
  if (event === 'step') {
    const offset = random.below(STEP_STRIDE);
    return Array.from({ length: STEP_CRASHES }, (_, i) => {
      const at = { inRecovery: true, skips: offset + i * STEP_STRIDE } as const;
      const wait = { type: 'disk-operation', at, timeoutNs: 0 } as const;
      const fault = drawOn(draw, node, ['kill'], BRIEF);
      return { fault: withTrigger(fault, i === 0 ? wait : { ...wait, orSkip: true }) };
    });
  }
  const outages = select('kill', 'restart', 'partition');
  if (event === 'maintenance') {
    // The operation is repeated until the node serves an update, which shows that it has caught up.
    const fault = { ...awaitUpdate(drawOn(draw, node, outages, BRIEF), draw), atNs: delayNs };
    return [{ fault: withMaintenance(fault, random.pick(maintenance)) }];
  }
  return Array.from({ length: TIMED_EVENTS }, (_, i): ScriptedFault => {
    const waits: Waits = i === 0 ? [AT_ONCE] : [{ type: 'lagging' }, AT_ONCE];
    if (event === 'restart') {
      const fault = withoutRestartWait(drawOn(draw, node, ['restart'], BRIEF));
      return { fault: { ...fault, waits, atNs: delayNs * 2 ** i } };
    }
    const fault = drawOn(draw, fixedLeader ? (nodes[0] as NodeName) : other, outages, LAG);
    const timing = { atNs: random.pick([0, delayNs]), due: afterRecovery(failoverNs), waits };
    return { fault: { ...fault, ...timing }, seeksLeader: true };
  });
}

/** Large values make the leader fill its segments, so that a crash may find a record that spans two of them. */
function drawBulkCrash(
  draw: Draw,
  crash: Shape,
  step: string | undefined,
  turn: number,
): ScriptedFault {
  const { random, nodes, fixedLeader, scripts, failoverNs } = draw;
  const node = fixedLeader ? (nodes[0] as NodeName) : random.pick(nodes);
  const fault: Fault = {
    ...drawShapeOn(draw, node, crash, BRIEF),
    ...planLargeValues(draw, CRASH_BYTES),
    atNs: turn * Math.ceil(BRIEF * failoverNs),
    due: afterRecovery(WAIT_FAILOVERS * failoverNs),
    waits: scripts?.seesSteps
      ? [{ type: 'disk-operation', at: given({ step, stallMs: STALL_MS }) }]
      : [],
  };
  return { fault, seeksLeader: true };
}

/**
 * A node usually exits at the first failed write to its log, which hides how its other writers handle an error. One that
 * is cut off has nothing to log, so its maintenance operation gets the error. A full disk still accepts overwrites, so the
 * operation also gets past the flush with which it begins.
 */
function drawFailedMaintenance(draw: Draw, maintenance: string, shape: string): ScriptedFault[] {
  const { random, nodes, failoverNs } = draw;
  const node = random.pick(nodes);
  const error = retarget(drawFault(random, { kind: 'disk', shape }, STYLE, draw), node);
  const params = { ...error.params, ...(shape === 'full' && draw.external && { onGrowth: 1 }) };
  const atNs = Math.ceil(BRIEF * failoverNs);
  const failure = { ...error, params, atNs, forNs: FAILED_DISK_NS };
  const isolation = { ...drawOn(draw, node, ['partition'], 0), forNs: atNs + FAILED_DISK_NS };
  return [
    // A node that is still recovering from an earlier fault would not perform the operation.
    { fault: { ...awaitUpdate(isolation, draw), end: { type: 'enclosed' } } },
    { fault: withTrigger(withMaintenance(failure, maintenance), AT_ONCE) },
  ];
}

/**
 * The first error ends with a power loss, because the next append would write the last page of a log again. After the second,
 * the nodes restart and serve an update on top of pages that their disks lack. An intact majority would hide either loss.
 */
function drawFailedSyncs(draw: Draw): ScriptedFault[] {
  const { random, failoverNs } = draw;
  const loss = drawFault(random, TOTAL_POWER_LOSS, STYLE, draw);
  const params = { onSync: 1, staysDirty: 0, mounted: 1 };
  const error: Fault = { ...loss, kind: 'disk', shape: 'eio', params, forNs: FAILED_DISK_NS };
  const faults = [
    { ...error, params: { ...params, cutsPower: 1 } },
    error,
    { ...loss, forNs: Math.ceil(BRIEF * failoverNs) },
  ];
  const due = afterRecovery(WAIT_FAILOVERS * failoverNs);
  return faults.map((fault, i) => ({
    fault: awaitUpdate({ ...fault, atNs: i * FAILED_DISK_NS, due }, draw),
  }));
}

function drawOn(draw: Draw, node: NodeName, kinds: readonly FaultKind[], length: number): Fault {
  const shape = { kind: draw.random.pick(kinds), shape: draw.nodes.length === 1 ? 'all' : 'one' };
  return drawShapeOn(draw, node, shape, length);
}

function drawShapeOn(draw: Draw, node: NodeName, shape: Shape, length: number): Fault {
  const fault = drawFault(draw.random, shape, STYLE, draw);
  return retarget({ ...fault, forNs: Math.ceil(length * draw.failoverNs) }, node);
}

/** Makes a fault wait until its node serves an update. */
function awaitUpdate(fault: Fault, { triggers: [name], failoverNs }: Draw): Fault {
  const timeoutNs = WAIT_FAILOVERS * failoverNs;
  if (name === undefined) return withTrigger(fault, { type: 'busy', timeoutNs });
  return withTrigger(fault, { type: 'operation', name, onNode: true, timeoutNs });
}

function afterRecovery(recoveryNs: number): Due {
  return { type: 'after', sequence: 0, recoveryNs };
}

/** The next fault must find the node in its recovery. */
function withoutRestartWait(fault: Fault): Fault {
  return killsNodes(fault) ? withHealing(fault, { awaitsRestart: false }) : fault;
}

function planLargeValues({ scripts }: Draw, bytes: number): Pick<Fault, 'during'> {
  return scripts?.valueBytes === undefined
    ? {}
    : { during: [{ type: 'large-values', bytes, valueBytes: scripts.valueBytes }] };
}
