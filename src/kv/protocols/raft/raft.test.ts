/** Runs the Raft scripts and the protocol conformance suite, which also checks that each injectable bug is detected. */
import { conforms } from '../protocol.case.ts';
import { transcripts } from '../script/transcripts.case.ts';
import { raft } from './raft.ts';

transcripts(raft, new URL('scripts/', import.meta.url));
conforms(raft);
