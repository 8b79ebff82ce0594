/** The reasons why the simulated figures differ from those of the paper. */
import type { SimulatedRow } from './results.ts';

export const SIMULATED_EXPLANATIONS: Partial<Record<SimulatedRow['figure'], string>> = {
  '5a': 'With one core per node and saturated cores, only the CPU time per request matters, and the three protocols need a similar amount.',
};
