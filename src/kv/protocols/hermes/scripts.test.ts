import { transcripts } from '../script/transcripts.case.ts';
import { hermes } from './hermes.ts';

transcripts(hermes, new URL('scripts/', import.meta.url));
