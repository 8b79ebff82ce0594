/** Decides which shapes each sequence of episodes has, and in which order it uses them. */
import type { Random } from '../../base/random.ts';
import { killsNodes } from '../constraints.ts';
import type { Fault } from '../fault.ts';
import { type FaultKind, getShapeSpec, KINDS } from '../kinds.ts';
import { allowsShape, type FaultChoice } from '../nemesis.ts';
import type { EpisodeOptions } from './episode-options.ts';

export interface Shape extends Pick<Fault, 'kind' | 'shape'> {
  /** If set, the isolated node is also paused, so that it still believes in its leadership when it returns. */
  readonly pauses?: true;
}

const PAUSED_ISOLATION: Shape = { kind: 'partition', shape: 'one', pauses: true };
/** These shapes affect one node, which can be the leader, and leave a quorum that must replace it. */
const OPENING_SHAPES: ReadonlySet<string> = new Set(['one', 'leave']);
/** The weight, within its kind, of a shape that makes a whole quorum recover from its disks. */
const RECOVERY_WEIGHT = 4;

/**
 * Returns the choices that the user named, and about half of the kinds and shapes of `swarm`. A run with every fault can
 * hide bugs that a run with only a few exposes (Groce et al., ISSTA 2012).
 */
export function pickSwarm(random: Random, choices: readonly FaultChoice[]): FaultChoice[] {
  const picked = choices.filter(({ swarm }) => !swarm || random.chance(1, 2));
  if (picked.length === 0 && choices.length > 0) picked.push(random.pick(choices));
  return picked.map((choice) => {
    const subset = choice.shapes.filter(() => !choice.swarm || random.chance(1, 2));
    return { ...choice, shapes: subset.length > 0 ? subset : [random.pick(choice.shapes)] };
  });
}

/** Returns the shapes of each sequence. Every kind in `required` is in one of them. */
export function dealShapes(
  random: Random,
  choices: readonly FaultChoice[],
  required: readonly FaultKind[],
  { variation, external, isTimed, isSerial, settleNs, needsRejoinTime }: EpisodeOptions,
): Shape[][] {
  const all = choices.flatMap(({ kind, shapes }) =>
    shapes.map((shape): Shape => ({ kind, shape })),
  );
  if (all.length === 0) return [];
  // Without knowing which nodes have the data, only faults that never overlap are certain to spare a copy.
  const mayOverlap = !needsRejoinTime && !(external && settleNs !== undefined);
  const { kept, hasBackground } = variation;
  if (kept === undefined) {
    const mayPause = allowsShape(choices, { kind: 'pause', shape: 'one' });
    if (hasBackground && !isTimed && mayPause && allowsShape(choices, PAUSED_ISOLATION))
      all.push(PAUSED_ISOLATION);
    if (!hasBackground || !mayOverlap || isTimed || isSerial) return [all];
    const sequences = [all.filter((each) => !isBackground(each)), all.filter(isBackground)];
    return sequences.filter((shapes) => shapes.length > 0);
  }
  const count = mayOverlap ? random.pick(variation.sequences) : 1;
  // From outside, a node's disk has one setting at a time, which overlapping faults would overwrite.
  const isFirstOnly = (kind: FaultKind): boolean =>
    external && KINDS[kind].diskAccess !== undefined;
  const dealt = Map.groupBy(random.shuffle(required), (kind, i) =>
    isFirstOnly(kind) ? 0 : i % count,
  );
  return Array.from({ length: count }, (_, i) => {
    const free = all.filter(({ kind }) => i === 0 || !isFirstOnly(kind));
    const first = (dealt.get(i) ?? []).map((kind) => drawShape(random, ofKind(all, kind)));
    const length = free.length === 0 ? 0 : random.pick(kept) - first.length;
    return [...new Set([...first, ...Array.from({ length }, () => drawShape(random, free))])];
  }).filter((shapes) => shapes.length > 0);
}

/**
 * Returns one shape of each kind, with the `required` kinds first. Partitions and kills lead, because a short run may
 * end after them.
 */
export function listOpening(
  random: Random,
  shapes: readonly Shape[],
  required: readonly FaultKind[],
  { needsRejoinTime, variation, settleNs }: EpisodeOptions,
): Shape[] {
  const opening = [...Map.groupBy(shapes, ({ kind }) => kind).values()].map((same) => {
    const certain = same.filter((each) => {
      const { mayBeIneffective, neverFirst } = getShapeSpec(each) ?? {};
      return !each.pauses && !mayBeIneffective && !neverFirst;
    });
    const usual = variation.hasBackground && certain.find(({ shape }) => OPENING_SHAPES.has(shape));
    return usual || drawShape(random, certain.length > 0 ? certain : same);
  });
  const rank = (shape: Shape): number =>
    // Only the first fault is certain to find the data on every node without waiting.
    (needsRejoinTime && killsNodes(shape) ? 20 : 0) +
    (required.includes(shape.kind) ? 100 : 0) +
    KINDS[shape.kind].weight;
  const isRanked = (shape: Shape): boolean =>
    variation.hasBackground === true || required.includes(shape.kind);
  return [
    ...opening.filter(isRanked).sort((a, b) => rank(b) - rank(a)),
    ...shapes.filter(({ pauses }) => pauses),
    // A system that settles slowly may get only its opening, and no other fault shows that a new node can copy its data.
    ...shapes.filter(
      (each) => settleNs !== undefined && each.shape === 'join' && !opening.includes(each),
    ),
  ];
}

/** Yields the opening and then the other shapes, each once before any repeats. */
export function* cycleShapes(
  random: Random,
  shapes: readonly Shape[],
  opening: readonly Shape[],
): Generator<Shape, never> {
  yield* opening;
  for (let unused = shapes.filter((each) => !opening.includes(each)); ;) {
    if (unused.length === 0) unused = [...shapes];
    const next = drawShape(random, unused);
    unused = unused.filter((each) => each !== next);
    yield next;
  }
}

/** Returns whether the fault takes no node down. */
export function isBackground({ kind, shape }: Shape): boolean {
  return !KINDS[kind].silences && KINDS[kind].costs(shape) === 'nothing';
}

function ofKind(shapes: readonly Shape[], kind: FaultKind): Shape[] {
  return shapes.filter((each) => each.kind === kind);
}

function drawShape(random: Random, shapes: readonly Shape[]): Shape {
  const kinds = [...new Set(shapes.map(({ kind }) => kind))];
  const kind = pickWeighted(random, kinds, (each) => KINDS[each].weight);
  return pickWeighted(random, ofKind(shapes, kind), (each) =>
    getShapeSpec(each)?.onlyByName && KINDS[kind].needsDurability?.(each.shape, false)
      ? RECOVERY_WEIGHT
      : 1,
  );
}

function pickWeighted<T>(random: Random, items: readonly T[], weigh: (item: T) => number): T {
  return random.pick(items.flatMap((item) => Array<T>(weigh(item)).fill(item)));
}
