/**
 * Machines whose state is plain data save all of it but their config, which `load` is given again, and what belongs to
 * the step that runs, which the next one sets.
 */
import { fromCanonical, toCanonical } from '../codec/canonical.ts';
import { type Random, resumeRandom } from '../../base/random.ts';
import type { Config } from './machine.ts';

interface Plain {
  readonly config: Config;
  /** Absent, or null: it draws no numbers. */
  readonly chance?: Random | null;
  /** Of the step that runs; absent: it gets them as arguments alone. */
  readonly nowUs?: number;
  readonly out?: unknown;
}

type Saved = { readonly chance?: ReturnType<Random['state']> | null };

export function savePlain(s: Plain): Uint8Array {
  const { config: _, nowUs: __, out: ___, ...rest } = s;
  return toCanonical(rest.chance ? { ...rest, chance: rest.chance.state() } : rest);
}

export function loadPlain<S extends Plain>(bytes: Uint8Array, config: Config): S {
  const saved = fromCanonical(bytes) as Saved;
  const drawing = saved.chance && { chance: resumeRandom(saved.chance) };
  return { config, ...saved, ...drawing } as Plain as S;
}
