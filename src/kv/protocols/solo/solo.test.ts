import { testConformance } from '../protocol.case.ts';
import { testTranscripts } from '../script/transcripts.case.ts';
import { solo } from './solo.ts';

testTranscripts(solo, new URL('scripts/', import.meta.url));
testConformance(solo, { seeds: 100 });
