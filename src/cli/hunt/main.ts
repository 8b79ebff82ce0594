/** The entry point of a hunt's worker process. */
import { serveTasks } from '../../search/hunt/serve-tasks.ts';
import { HARNESS_TOOLS } from '../harness-tools.ts';

serveTasks(HARNESS_TOOLS);
