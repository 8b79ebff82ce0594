/** Runs the ZAB scripts and the protocol conformance suite. */
import { testConformance } from '../protocol.case.ts';
import { testTranscripts } from '../script/transcripts.case.ts';
import { zab } from './zab.ts';

testTranscripts(zab, new URL('scripts/', import.meta.url));
testConformance(zab);
