/** CRAQ does what its scripts say, keeps what every protocol has to keep, and each of its bugs is caught. */
import { conforms } from '../protocol.case.ts';
import { transcripts } from '../script/transcripts.case.ts';
import { craq } from './craq.ts';

transcripts(craq, new URL('scripts/', import.meta.url));
// Heartbeats make its runs long.
conforms(craq, { seeds: 60 });
