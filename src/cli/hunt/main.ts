/** The entry point of a hunt's worker process. */
import { serveTasks } from '../../search/hunt/serve-tasks.ts';
import { SEARCH_TOOLS } from '../search-tools.ts';

serveTasks(SEARCH_TOOLS);
