/** Runs the commands of the step-by-step guides, except for those that `tutorial.nightly.test.ts` runs. */
import { selectVariants } from '../../src/base/cases.case.ts';
import { followGuides } from './guides.case.ts';

/** Each guide, with the fewest commands that it must contain. */
const GUIDES: [path: string, commands: number][] = [
  ['guides/debugging.md', 5],
  ['guides/tutorial.md', 3],
  ['store/cluster.md', 5],
  ['guides/your-system.md', 7],
  ['../README.md', 2],
];

// Other tests already run commands like those of the later guides, so CI omits them.
followGuides(selectVariants(GUIDES), { includesSlow: false });
