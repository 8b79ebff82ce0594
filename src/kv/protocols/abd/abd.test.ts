/** Runs the ABD scripts and the protocol conformance suite, which also checks that each injectable bug is detected. */
import { conforms } from '../protocol.case.ts';
import { transcripts } from '../script/transcripts.case.ts';
import { abd } from './abd.ts';

transcripts(abd, new URL('scripts/', import.meta.url));
conforms(abd);
