import { testTranscripts } from '../script/transcripts.case.ts';
import { hermes } from './hermes.ts';

testTranscripts(hermes, new URL('scripts/', import.meta.url));
