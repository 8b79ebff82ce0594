import { conforms } from '../protocol.case.ts';
import { transcripts } from '../script/transcripts.case.ts';
import { solo } from './solo.ts';

transcripts(solo, new URL('scripts/', import.meta.url));
conforms(solo, { seeds: 100 });
