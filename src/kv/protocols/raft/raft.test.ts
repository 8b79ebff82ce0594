/** Runs the Raft scripts and the protocol conformance suite, which also checks that each injectable bug is detected. */
import { testConformance } from '../protocol.case.ts';
import { testTranscripts } from '../script/transcripts.case.ts';
import { raft } from './raft.ts';

testTranscripts(raft, new URL('scripts/', import.meta.url));
testConformance(raft);
