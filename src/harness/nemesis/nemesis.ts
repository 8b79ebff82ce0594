/**
 * The grammar of `--nemesis`: `kind[:shape]`, several shapes in brackets, kinds separated by commas:
 * `partition:[one-way,bridge],messages:lose,pause`; or `none`, or `all`, or `swarm` (each seed draws
 * which of all take part, and how strong). Jepsen's names are accepted: `packet` (packet loss), `clock`.
 */
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import { FAULT_KINDS, type FaultKind, KINDS, shapeNames } from './kinds.ts';

/** A kind of fault that is wanted, with the shapes to draw from. */
export interface FaultChoice {
  readonly kind: FaultKind;
  /** Never empty. */
  readonly shapes: readonly string[];
  /** True: the user named the shapes, so one that cannot be done is an error. False: it is left out. */
  readonly shapesNamed: boolean;
  /** False: it came with `all`, and is skipped with the reason where it cannot be done. */
  readonly asked: boolean;
  /** It came with `swarm`: the seed draws whether it takes part, and with which shapes. */
  readonly swarm?: true;
  /** Factor for the share of messages or packets that is struck, drawn by the seed. Default 1. */
  readonly strength?: number;
}

const JEPSEN: Readonly<Record<string, FaultKind>> = { packet: 'loss' };

/** Parses `--nemesis`; several values count as one list. Throws a `UserError` that names the choices. */
export function parseNemesis(texts: readonly string[]): FaultChoice[] {
  const items = texts.flatMap(splitItems);
  if (items.includes('none')) {
    if (items.length > 1)
      throw new UserError(
        '"none" stands alone in --nemesis.',
        'Leave it out, or leave out the rest.',
      );
    return [];
  }
  const asked = items.filter((item) => item !== 'all' && item !== 'swarm').map(parseItem);
  const named = new Set(asked.map((choice) => choice.kind));
  const others = FAULT_KINDS.filter((kind) => !named.has(kind) && !KINDS[kind].onlyByName).map(
    wholeKind,
  );
  if (items.includes('all')) return merge([...asked, ...others]);
  const drawn = others.map((choice): FaultChoice => ({ ...choice, swarm: true }));
  return merge([...asked, ...(items.includes('swarm') ? drawn : [])]);
}

/** The text that parses to these choices. */
export function nemesisText(choices: readonly FaultChoice[]): string {
  if (choices.length === 0) return 'none';
  const named = choices.filter(({ swarm }) => swarm !== true).map(choiceText);
  return [...named, ...(named.length < choices.length ? ['swarm'] : [])].join(',');
}

/** One kind of fault as `--nemesis` takes it, with the shapes that the user named. */
export function choiceText({ kind, shapes, shapesNamed }: FaultChoice): string {
  if (!shapesNamed) return kind;
  return shapes.length === 1 ? `${kind}:${shapes[0]}` : `${kind}:[${shapes.join(',')}]`;
}

/** Splits at the commas that stand outside brackets. */
function splitItems(text: string): string[] {
  if ((text.match(/\[/g) ?? []).length !== (text.match(/\]/g) ?? []).length) {
    throw new UserError(
      `--nemesis ${text}: a bracket is missing.`,
      "Several shapes: 'partition:[one-way,bridge]', in quotes.",
    );
  }
  return text
    .split(/,(?![^[]*\])/)
    .map((item) => item.trim())
    .filter((item) => item !== '');
}

function parseItem(item: string): FaultChoice {
  const [, name = '', , list, single] = /^([\w-]+)(:(?:\[([^\]]*)\]|([\w-]+)))?$/.exec(item) ?? [];
  const kind = JEPSEN[name] ?? FAULT_KINDS.find((known) => known === name);
  if (kind === undefined) {
    const known = [...FAULT_KINDS, ...Object.keys(JEPSEN)];
    throw new UserError(
      `--nemesis does not know "${item}".`,
      `${didYouMean(name, known)}Kinds: ${known.join(', ')}; none; all; swarm. A shape follows a colon: partition:halves.`,
    );
  }
  const shapes = (list ?? single ?? '')
    .split(',')
    .map((shape) => shape.trim())
    .filter((shape) => shape !== '');
  if (shapes.length === 0) return { ...wholeKind(kind), asked: true };
  for (const shape of shapes) {
    if (KINDS[kind].shapes[shape] === undefined) {
      throw new UserError(
        `${kind} has no shape "${shape}".`,
        `Shapes of ${kind}: ${shapeNames(kind).join(', ')}.`,
      );
    }
  }
  return { kind, shapes: [...new Set(shapes)], shapesNamed: true, asked: true };
}

function wholeKind(kind: FaultKind): FaultChoice {
  const all = Object.entries(KINDS[kind].shapes);
  const shapes = all.filter(([, { onlyByName }]) => !onlyByName).map(([name]) => name);
  return { kind, shapes, shapesNamed: false, asked: false };
}

/** One choice per kind, in a fixed order: the order in `--nemesis` does not matter. */
function merge(choices: readonly FaultChoice[]): FaultChoice[] {
  return FAULT_KINDS.flatMap((kind) => {
    const same = choices.filter((choice) => choice.kind === kind);
    const [first] = same;
    if (first === undefined) return [];
    const whole = same.some((choice) => !choice.shapesNamed);
    const wanted = new Set(same.flatMap((choice) => choice.shapes));
    const shapes = shapeNames(kind).filter((shape) => wanted.has(shape));
    const asked = same.some((choice) => choice.asked);
    return [{ kind, shapes, shapesNamed: !whole, asked, ...(first.swarm && { swarm: true }) }];
  });
}
