/**
 * Saves and loads state machines whose state is plain data. The configuration is omitted because `load` receives it,
 * and so is the step context, because the next step sets it.
 */
import { fromCanonical, toCanonical } from '../codec/canonical.ts';
import { type Random, resumeRandom } from '../../base/random.ts';
import type { Config } from './machine.ts';

interface PlainState {
  readonly config: Config;
  /** The PRNG, if the state machine uses randomness. */
  readonly random?: Random | null;
  /** The time of the current step, if the state machine keeps it in its state. */
  readonly nowUs?: number;
  readonly out?: unknown;
}

export function savePlain(s: PlainState): Uint8Array {
  const { config: _, nowUs: __, out: ___, ...rest } = s;
  return toCanonical(rest.random ? { ...rest, random: rest.random.state() } : rest);
}

export function loadPlain<S extends PlainState>(bytes: Uint8Array, config: Config): S {
  const saved = fromCanonical(bytes) as Record<string, unknown>;
  if (saved['random'])
    saved['random'] = resumeRandom(saved['random'] as ReturnType<Random['state']>);
  return { config, ...saved } as PlainState as S;
}
