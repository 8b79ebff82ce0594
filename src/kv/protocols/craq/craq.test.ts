/** Runs the CRAQ scripts and the protocol conformance suite, which also checks that each injectable bug is detected. */
import { testConformance } from '../protocol.case.ts';
import { testTranscripts } from '../script/transcripts.case.ts';
import { craq } from './craq.ts';

testTranscripts(craq, new URL('scripts/', import.meta.url));
// Heartbeats make CRAQ's runs slow, so fewer seeds are used.
testConformance(craq, { seeds: 60 });
