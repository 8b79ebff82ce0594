/** The columnar reader for JSON Lines. */
import { isTooDeep } from '../bracket-scanner.ts';
import { parseRecord } from '../formats/json-record.ts';
import { LineReader } from './line-reader.ts';

export class JsonlReader extends LineReader {
  protected override line(text: string, from: number, to: number): boolean {
    if (text.trim() === '') return true;
    const json = this.parse(text);
    if (json === undefined) {
      const isTruncated = !text.endsWith('\n') && !isTooDeep(text);
      if (isTruncated) this.noteTruncated(this.builder.line);
      return isTruncated;
    }
    return 'hermes' in json && !('type' in json) ? this.header(json) : this.record(json, from, to);
  }

  protected override parse(text: string): Record<string, unknown> | undefined {
    return parseRecord(text);
  }
}
