/** Runs the Multi-Paxos scripts and the protocol conformance suite. */
import { conforms } from '../protocol.case.ts';
import { transcripts } from '../script/transcripts.case.ts';
import { paxos } from './paxos.ts';

transcripts(paxos, new URL('scripts/', import.meta.url));
conforms(paxos);
