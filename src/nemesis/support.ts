/** Decides which of the chosen faults a runtime supports, and explains why it skips the others. */
import { fromKeys } from '../base/from-keys.ts';
import type { NodeName } from '../base/operation.ts';
import { random } from '../base/random.ts';
import { UserError } from '../base/user-error.ts';
import type { Injection, Schedule } from './fault.ts';
import { type FaultKind, getSelector } from './kinds.ts';
import { type FaultChoice, formatChoice, parseNemesis } from './nemesis.ts';

/** For each kind of fault, true if the runtime supports it, or else the reason why not. */
export type FaultSupport = Readonly<Record<FaultKind, true | string>> & {
  /** The reasons why individual shapes of a supported kind are unsupported. */
  readonly [shape: `${FaultKind}:${string}`]: true | string;
};

/** The reason of a kind or a shape that the user has left out, as in `--nemesis all,-disk`. */
export const EXCLUDED = 'left out by --nemesis';

export interface SelectedFaults {
  readonly usable: readonly FaultChoice[];
  readonly skipped: Schedule['skipped'];
}

/** Separates the shapes that are possible from the others. Throws a `UserError` if the user named an impossible one. */
export function partitionBySupport(
  mix: readonly FaultChoice[],
  nodes: readonly NodeName[],
  support: FaultSupport,
  external: boolean | undefined,
): SelectedFaults {
  const usable: FaultChoice[] = [];
  const skipped: { kind: FaultKind; reason: string }[] = [];
  for (const choice of mix) {
    const { kind } = choice;
    // A trial selection shows whether there are enough nodes for a shape.
    const usableShapes = choice.shapes.filter(
      (shape) =>
        unsupportedReason(support, kind, shape) === undefined &&
        getSelector({ kind, shape }, external)?.(random(0), nodes) !== undefined,
    );
    const reason =
      support[kind] === true
        ? explainNoShapes(choice, usableShapes, nodes, support)
        : support[kind];
    if (reason === undefined) {
      usable.push({ ...choice, shapes: usableShapes });
      skipped.push(...unsupportedShapes(choice, support));
    } else if (choice.asked && reason !== EXCLUDED)
      throw new UserError(
        `--nemesis ${formatChoice(choice)} is not supported here: ${reason}.`,
        supportedKindsHint(support),
      );
    else skipped.push({ kind: choice.kind, reason });
  }
  return { usable, skipped };
}

/** Marks the kinds and shapes that these words of `--nemesis` name as excluded. Throws a `UserError` for an unknown one. */
export function withExclusions(support: FaultSupport, words: readonly string[] = []): FaultSupport {
  const keyword = words.find((word) => ['all', 'swarm', 'none'].includes(word));
  if (keyword !== undefined)
    throw new UserError(
      `Invalid --nemesis "-${keyword}": expected a kind or a shape after the minus sign.`,
      'For example: --nemesis all,-disk or --nemesis=-kill:all',
    );
  const names = parseNemesis(words).flatMap(({ kind, shapes, shapesNamed }) =>
    shapesNamed ? shapes.map((shape) => `${kind}:${shape}`) : kind,
  );
  return { ...support, ...fromKeys(names, () => EXCLUDED) };
}

export function isExcluded(
  support: FaultSupport,
  { kind, shape }: Pick<Injection, 'kind' | 'shape'>,
): boolean {
  return support[kind] === EXCLUDED || support[`${kind}:${shape}`] === EXCLUDED;
}

/** Returns the unsupported shapes of a kind that is otherwise supported, grouped by reason. */
function unsupportedShapes(
  { kind, shapes }: FaultChoice,
  support: FaultSupport,
): Schedule['skipped'] {
  const byReason = Map.groupBy(shapes, (shape) => unsupportedReason(support, kind, shape));
  return [...byReason].flatMap(([reason, list]) =>
    reason === undefined
      ? []
      : {
          kind,
          reason: `${list.join(', ')} ${reason === EXCLUDED ? '' : 'not supported: '}${reason}`,
        },
  );
}

/** Returns the reason why a shape of a supported kind is unsupported, if any. */
function unsupportedReason(
  support: FaultSupport,
  kind: FaultKind,
  shape: string,
): string | undefined {
  const entry = support[`${kind}:${shape}`];
  return typeof entry === 'string' ? entry : undefined;
}

function explainNoShapes(
  choice: FaultChoice,
  usableShapes: readonly string[],
  nodes: readonly NodeName[],
  support: FaultSupport,
): string | undefined {
  const wanted = choice.shapes.filter(
    (shape) => !isExcluded(support, { kind: choice.kind, shape }),
  );
  if (wanted.length === 0 && choice.shapes.length > 0) return EXCLUDED;
  const missing = wanted.find((shape) => !usableShapes.includes(shape));
  if (usableShapes.length > 0 && (!choice.shapesNamed || missing === undefined)) return undefined;
  return (
    unsupportedReason(support, choice.kind, missing ?? '') ??
    `${choice.kind}:${missing} is not possible with ${nodes.length} ${nodes.length === 1 ? 'node' : 'nodes'}`
  );
}

function supportedKindsHint(support: FaultSupport): string {
  const kinds = Object.entries(support).flatMap(([kind, supported]) =>
    supported === true ? [kind] : [],
  );
  return `Supported faults: ${kinds.length === 0 ? 'none' : kinds.join(', ')}.`;
}
