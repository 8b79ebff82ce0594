/** Raft does what its scripts say, keeps what every protocol has to keep, and each of its bugs is caught. */
import { conforms } from '../protocol.case.ts';
import { transcripts } from '../script/transcripts.case.ts';
import { raft } from './raft.ts';

transcripts(raft, new URL('scripts/', import.meta.url));
conforms(raft);
