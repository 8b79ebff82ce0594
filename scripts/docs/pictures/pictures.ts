/** The generators of the pictures in `docs/images/`. */
import { drawApplication } from './application.ts';
import { drawHermesWrite } from './hermes-write.ts';
import { drawLattice } from './lattice.ts';
import { drawProcesses } from './processes.ts';
import { drawTimeline } from './timeline.ts';

/** Each generator returns the source of the SVG file at its path in `docs/`. */
export const PICTURES: Readonly<Record<string, () => string | Promise<string>>> = {
  'images/processes.svg': drawProcesses,
  'images/timeline.svg': drawTimeline,
  'images/application.svg': drawApplication,
  'images/consistency-models.svg': drawLattice,
  'images/hermes-write.svg': drawHermesWrite,
};
