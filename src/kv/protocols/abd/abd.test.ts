/** Runs the ABD scripts and the protocol conformance suite, which also checks that each injectable bug is detected. */
import { testConformance } from '../protocol.case.ts';
import { testTranscripts } from '../script/transcripts.case.ts';
import { abd } from './abd.ts';

testTranscripts(abd, new URL('scripts/', import.meta.url));
testConformance(abd);
