/**
 * Implements swarm testing (Groce et al., ISSTA 2012). A run with every fault can hide bugs that a run with only a few
 * exposes, so each seed picks the kinds, their shapes, their intensity and their frequency. Each kind has its own
 * random generator.
 */
import type { Random } from '../../base/random.ts';
import type { Fault } from '../fault.ts';
import type { FaultChoice } from '../nemesis.ts';

const STRENGTHS = [0.4, 1, 1, 1.5] as const;
const PACES = [0.5, 1, 1, 2.5] as const;
const MAX_PERCENT = 90;

/** Returns the choices that the user named plus those that the seed picks. The result has at least one. */
export function pickSwarm(random: Random, choices: readonly FaultChoice[]): FaultChoice[] {
  const picks = choices.map((choice) => {
    if (choice.swarm !== true) return choice;
    const rng = random.split(`swarm ${choice.kind}`);
    return rng.chance(1, 2) ? pickShapes(rng, choice) : undefined;
  });
  const picked = picks.filter((choice) => choice !== undefined);
  if (picked.length > 0 || choices.length === 0) return picked;
  const fallback = random.split('swarm one').pick(choices);
  return [pickShapes(random.split(`swarm ${fallback.kind}`), fallback)];
}

function pickShapes(random: Random, choice: FaultChoice): FaultChoice {
  const subset = choice.shapes.filter(() => random.chance(1, 2));
  const shapes = subset.length > 0 ? subset : [random.pick(choice.shapes)];
  return { ...choice, shapes, strength: random.pick(STRENGTHS) };
}

/** Returns the seed's factor for the gaps between faults, which is 1 without `swarm`. */
export function pickPace(random: Random, choices: readonly FaultChoice[]): number {
  return choices.some(({ swarm }) => swarm) ? random.split('swarm pace').pick(PACES) : 1;
}

/** Scales the share of messages or packets that the fault affects. */
export function withStrength(fault: Fault, strength = 1): Fault {
  const { percent } = fault.params;
  if (strength === 1 || percent === undefined) return fault;
  const scaled = Math.max(1, Math.min(MAX_PERCENT, Math.round(percent * strength)));
  return { ...fault, params: { ...fault.params, percent: scaled } };
}
