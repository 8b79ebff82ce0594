/** Tells the histories that hermes has recorded from the files that need the importer (`import/importer.ts`). */
import { parseRecord } from './formats/json-record.ts';

const HEADER_START = '{"hermes":';
const NEWLINE = 0x0a;

/** Returns whether a file is JSON Lines and starts with a header as the recorder writes it. */
export function isRecording(path: string, firstBlock: Buffer): boolean {
  if (!/\.jsonl(?:\.gz)?$/.test(path)) return false;
  if (firstBlock.toString('latin1', 0, HEADER_START.length) !== HEADER_START) return false;
  const header = parseRecord(
    firstBlock.toString('utf8', 0, Math.max(0, firstBlock.indexOf(NEWLINE))),
  );
  return header !== undefined && !('type' in header);
}
