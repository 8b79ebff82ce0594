/** Runs the ZAB scripts and the protocol conformance suite. */
import { conforms } from '../protocol.case.ts';
import { transcripts } from '../script/transcripts.case.ts';
import { zab } from './zab.ts';

transcripts(zab, new URL('scripts/', import.meta.url));
conforms(zab);
