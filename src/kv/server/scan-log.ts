/** Reads a log file in windows, because it may be larger than the memory that is left beside the data. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { type LogContent, SECTOR_BYTES, readLog } from './log-file.ts';

/** A window grows beyond this size only for a larger frame. */
const WINDOW_BYTES = 1024 * 1024;
/** One read returns less than 2 GiB. */
const MAX_READ_BYTES = 2 ** 30;

/** Yields the contents of consecutive windows, with offsets in the file. The last one describes the end of the log. */
export function* scanLog(path: string, windowBytes = WINDOW_BYTES): Generator<LogContent, void> {
  const fd = openSync(path, 'r');
  try {
    const { size } = fstatSync(fd);
    let offset = 0;
    let last = 0;
    let lastOffset = 0;
    let followsRecords = false;
    for (let length = windowBytes; ;) {
      const start = offset - (offset % SECTOR_BYTES);
      const bytes = readRange(fd, start, Math.min(length, size - start));
      const isFinal = start + length >= size;
      const window = {
        offset: offset - start,
        last,
        followsRecords,
        isFirst: offset === 0,
        isFinal,
      };
      const content = readLog(bytes, window);
      const validBytes = start + content.validBytes;
      const damage = content.damage && { ...content.damage, offset: validBytes };
      if (validBytes > offset) lastOffset = start + content.lastOffset;
      yield { ...content, validBytes, lastOffset, ...(damage && { damage }) };
      if (isFinal || damage !== undefined) return;
      length = validBytes > offset ? windowBytes : 2 * length;
      offset = validBytes;
      last = content.last;
      followsRecords ||= content.records.length > 0;
    }
  } finally {
    closeSync(fd);
  }
}

function readRange(fd: number, start: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  for (let done = 0; done < length;) {
    const count = readSync(fd, bytes, done, Math.min(length - done, MAX_READ_BYTES), start + done);
    if (count === 0) return bytes.subarray(0, done);
    done += count;
  }
  return bytes;
}
