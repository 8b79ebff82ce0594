/** Multi-Paxos does what its scripts say, and keeps what every protocol has to keep. */
import { conforms } from '../protocol.case.ts';
import { transcripts } from '../script/transcripts.case.ts';
import { paxos } from './paxos.ts';

transcripts(paxos, new URL('scripts/', import.meta.url));
conforms(paxos);
