/**
 * Parses `--nemesis`: a comma-separated list of `kind[:shape]`, with several shapes in brackets, as in
 * `partition:[one-way,bridge],messages:lose,pause`. It also accepts `none`, `all` and `swarm`, in which each seed picks
 * a subset of the kinds and their intensity. Jepsen's names `packet` (packet loss) and `clock` work too.
 */
import { didYouMean } from '../base/nearest.ts';
import { UserError } from '../base/user-error.ts';
import { FAULT_KINDS, type FaultKind, KINDS, shapeNames } from './kinds.ts';

/** A selected kind of fault and the shapes to choose from. */
export interface FaultChoice {
  readonly kind: FaultKind;
  /** The shapes to choose from. There is always at least one. */
  readonly shapes: readonly string[];
  /** Whether the user named the shapes. If so, an unsupported shape is an error instead of being omitted. */
  readonly shapesNamed: boolean;
  /** Whether the user named the kind. A kind that came from `all` is skipped if it is unsupported. */
  readonly asked: boolean;
  /**
   * This field is set if the kind came from `--nemesis swarm`, so that the seed decides whether it is used and with
   * which shapes.
   */
  readonly swarm?: true;
}

const JEPSEN_ALIASES: ReadonlyMap<string, FaultKind> = new Map([['packet', 'loss']]);

/** Parses the values of `--nemesis` as one list. Throws a `UserError` that lists the valid choices. */
export function parseNemesis(texts: readonly string[]): FaultChoice[] {
  const items = texts.flatMap(splitItems);
  if (items.includes('none')) {
    if (items.length > 1)
      throw new UserError(
        '--nemesis none cannot be combined with other faults.',
        'Remove either "none" or the other faults.',
      );
    return [];
  }
  const explicit = items.filter((item) => item !== 'all' && item !== 'swarm').map(parseItem);
  const explicitKinds = new Set(explicit.map((choice) => choice.kind));
  const others = FAULT_KINDS.filter(
    (kind) => !explicitKinds.has(kind) && !KINDS[kind].onlyByName,
  ).map(allShapesChoice);
  if (items.includes('all')) return merge([...explicit, ...others]);
  const swarmChoices = others.map((choice): FaultChoice => ({ ...choice, swarm: true }));
  return merge([...explicit, ...(items.includes('swarm') ? swarmChoices : [])]);
}

/** Formats choices as the arguments of `--nemesis`. */
export function formatNemesis(choices: readonly FaultChoice[]): string[] {
  if (choices.length === 0) return ['none'];
  const named = choices.filter(({ swarm }) => swarm !== true).map(formatChoice);
  return named.length < choices.length ? [...named, 'swarm'] : named;
}

/** Formats one kind for `--nemesis`, with the shapes that the user named. */
export function formatChoice({ kind, shapes, shapesNamed }: FaultChoice): string {
  if (!shapesNamed) return kind;
  return shapes.length === 1 ? `${kind}:${shapes[0]}` : `${kind}:[${shapes.join(',')}]`;
}

/** Splits at the commas outside brackets. */
export function splitNemesis(text: string): string[] {
  return text.split(/,(?![^[]*\])/);
}

function splitItems(text: string): string[] {
  if ((text.match(/\[/g) ?? []).length !== (text.match(/\]/g) ?? []).length) {
    throw new UserError(
      `Invalid --nemesis "${text}": a bracket is missing.`,
      "List several shapes in brackets and quote them: 'partition:[one-way,bridge]'.",
    );
  }
  return splitNemesis(text)
    .map((item) => item.trim())
    .filter((item) => item !== '');
}

function parseItem(item: string): FaultChoice {
  const [, name = '', , list, single] = /^([\w-]+)(:(?:\[([^\]]*)\]|([\w-]+)))?$/.exec(item) ?? [];
  const kind = JEPSEN_ALIASES.get(name) ?? FAULT_KINDS.find((each) => each === name);
  if (kind === undefined) {
    const kindNames = [...FAULT_KINDS, ...JEPSEN_ALIASES.keys()];
    throw new UserError(
      `Unknown fault "${item}" in --nemesis.`,
      `${didYouMean(name, kindNames)}Kinds: ${kindNames.join(', ')}; none; all; swarm; fitted; sweep; combined; steps; maintenance; classic. A shape follows a colon: partition:halves.`,
    );
  }
  const shapes = (list ?? single ?? '')
    .split(',')
    .map((shape) => shape.trim())
    .filter((shape) => shape !== '');
  if (shapes.length === 0) return { ...allShapesChoice(kind), asked: true };
  for (const shape of shapes) {
    if (!shapeNames(kind).includes(shape)) {
      throw new UserError(
        `${kind} has no shape "${shape}".`,
        `Shapes of ${kind}: ${shapeNames(kind).join(', ')}.`,
      );
    }
  }
  return { kind, shapes: [...new Set(shapes)], shapesNamed: true, asked: true };
}

function allShapesChoice(kind: FaultKind): FaultChoice {
  const all = Object.entries(KINDS[kind].shapes);
  const shapes = all.filter(([, { onlyByName }]) => !onlyByName).map(([name]) => name);
  return { kind, shapes, shapesNamed: false, asked: false };
}

/** Merges the choices into one per kind, in a fixed order, so that the order in `--nemesis` does not matter. */
function merge(choices: readonly FaultChoice[]): FaultChoice[] {
  return FAULT_KINDS.flatMap((kind) => {
    const choicesOfKind = choices.filter((choice) => choice.kind === kind);
    const [first] = choicesOfKind;
    if (first === undefined) return [];
    const usesAllShapes = choicesOfKind.some((choice) => !choice.shapesNamed);
    const requestedShapes = new Set(choicesOfKind.flatMap((choice) => choice.shapes));
    const shapes = shapeNames(kind).filter((shape) => requestedShapes.has(shape));
    const explicit = choicesOfKind.some((choice) => choice.asked);
    return [
      {
        kind,
        shapes,
        shapesNamed: !usesAllShapes,
        asked: explicit,
        ...(first.swarm && { swarm: true }),
      },
    ];
  });
}

/** Returns whether the shape is among the choices. */
export function allowsShape(
  choices: readonly FaultChoice[],
  { kind, shape }: { readonly kind: FaultKind; readonly shape: string },
): boolean {
  return choices.some((choice) => choice.kind === kind && choice.shapes.includes(shape));
}
