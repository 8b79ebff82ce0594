/** Runs the CRAQ scripts and the protocol conformance suite, which also checks that each injectable bug is detected. */
import { conforms } from '../protocol.case.ts';
import { transcripts } from '../script/transcripts.case.ts';
import { craq } from './craq.ts';

transcripts(craq, new URL('scripts/', import.meta.url));
// Heartbeats make CRAQ's runs slow, so fewer seeds are used.
conforms(craq, { seeds: 60 });
