/** Runs the Multi-Paxos scripts and the protocol conformance suite. */
import { testConformance } from '../protocol.case.ts';
import { testTranscripts } from '../script/transcripts.case.ts';
import { paxos } from './paxos.ts';

testTranscripts(paxos, new URL('scripts/', import.meta.url));
testConformance(paxos);
