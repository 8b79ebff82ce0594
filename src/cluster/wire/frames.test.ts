import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { readU32, Writer } from '../../base/bytes.ts';
import {
  beginFrame,
  endFrame,
  FRAME_FORMAT,
  FrameReader,
  HEADER_BYTES,
  LINK_KIND,
  MAX_FRAME_BYTES,
} from './frames.ts';

interface Frame {
  readonly kind: number;
  readonly payload: string;
}

const frames = fc.array(
  fc.record({ kind: fc.integer({ min: 1, max: 255 }), payload: fc.uint8Array({ maxLength: 40 }) }),
  { maxLength: 6 },
);

function write(list: readonly { kind: number; payload: Uint8Array }[]): Buffer {
  const w = new Writer(1);
  for (const frame of list) {
    const start = beginFrame(w);
    const at = w.reserve(frame.payload.length);
    w.buffer.set(frame.payload, at);
    endFrame(w, start, frame.kind);
  }
  return Buffer.from(w.view());
}

function read(chunks: readonly Buffer[], maxBytes?: number): { frames: Frame[]; sound: boolean } {
  const got: Frame[] = [];
  const reader = new FrameReader((kind, bytes, start, end) => {
    got.push({ kind, payload: Buffer.from(bytes.subarray(start, end)).toString('hex') });
  }, maxBytes);
  return { sound: chunks.every((piece) => reader.push(piece)), frames: got };
}

const shown = (list: readonly { kind: number; payload: Uint8Array }[]): Frame[] =>
  list.map((f) => ({ kind: f.kind, payload: Buffer.from(f.payload).toString('hex') }));

describe('a frame stream', () => {
  test('is parsed the same for any chunking', async () => {
    await fc.assert(
      fc.property(frames, fc.array(fc.nat(200)), (list, cuts) => {
        const bytes = write(list);
        const at = [...new Set(cuts.map((c) => c % (bytes.length + 1)))].toSorted((a, b) => a - b);
        const chunks = [0, ...at].map((from, i) => bytes.subarray(from, at[i] ?? bytes.length));
        expect(read(chunks)).toEqual({ sound: true, frames: shown(list) });
      }),
    );
  });

  test('is shared with a consumer of runs, in order', async () => {
    await fc.assert(
      fc.property(frames, fc.nat(200), (list, cut) => {
        const got: Frame[] = [];
        const record = (kind: number, bytes: Uint8Array, start: number, end: number): void =>
          void got.push({ kind, payload: Buffer.from(bytes.subarray(start, end)).toString('hex') });
        const reader = new FrameReader(record);
        reader.onFrames = (bytes, at) => {
          const end = at + 4 + readU32(bytes, at);
          const kind = bytes[at + 4] ?? 1;
          if (kind % 2 === 1 || end > bytes.length) return at;
          record(kind, bytes, at + 5, end);
          return end;
        };
        const bytes = write(list);
        expect(reader.push(bytes.subarray(0, cut)) && reader.push(bytes.subarray(cut))).toBe(true);
        expect(got).toEqual(shown(list));
      }),
    );
  });

  test('is parsed the same one byte at a time', () => {
    const list = [
      { kind: 1, payload: Buffer.from('hello') },
      { kind: 16, payload: Buffer.alloc(0) },
      { kind: 200, payload: Buffer.alloc(300, 7) },
    ];
    const chunks = Array.from(write(list), (byte) => Buffer.from([byte]));
    expect(read(chunks)).toEqual({ sound: true, frames: shown(list) });
  });

  test('is subject to message faults if it is a fragment of a message', () => {
    expect(FRAME_FORMAT.isProtocol(Uint8Array.of(1, 0, 0, 0, LINK_KIND.fragment), 0)).toBe(true);
  });

  test("has the same boundaries under the link proxy's format", async () => {
    await fc.assert(
      fc.property(frames, (list) => {
        const bytes = write(list);
        const starts: number[] = [];
        for (let at = 0; at < bytes.length; at += FRAME_FORMAT.frameBytes(bytes, at) as number)
          starts.push(at);
        expect(starts.map((at) => FRAME_FORMAT.isProtocol(bytes, at))).toEqual(
          list.map((f) => f.kind >= 16 || f.kind === LINK_KIND.fragment),
        );
      }),
    );
  });
});

describe('malformed data', () => {
  test('is detected from the length field before the frame is complete', () => {
    expect(read([Buffer.from('GET / HTTP/1.1\r\n')])).toEqual({ sound: false, frames: [] });
    expect(read([Buffer.alloc(HEADER_BYTES)])).toEqual({ sound: false, frames: [] });
    const tooLong = Buffer.alloc(HEADER_BYTES);
    tooLong.writeUInt32LE(MAX_FRAME_BYTES + 1);
    expect(read([tooLong]).sound).toBe(false);
    expect(FRAME_FORMAT.frameBytes(tooLong, 0)).toBeUndefined();
  });

  test('never makes the reader throw', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array()), (p) => void read(p.map((x) => Buffer.from(x)))),
    );
  });

  test('does not affect the valid frames before it', () => {
    const list = [{ kind: 17, payload: Buffer.from('x') }];
    const bytes = Buffer.concat([write(list), Buffer.alloc(9, 0xff)]);
    expect(read([bytes])).toEqual({ sound: false, frames: shown(list) });
  });
});

test('emits no more frames after the reader is stopped', () => {
  let count = 0;
  const reader = new FrameReader(() => {
    count++;
    reader.stop();
  });
  const two = write([
    { kind: 16, payload: Buffer.alloc(1) },
    { kind: 16, payload: Buffer.alloc(1) },
  ]);
  expect(reader.push(two)).toBe(true);
  expect(reader.push(two)).toBe(true);
  expect(count).toBe(1);
});

test('names frames for reports', () => {
  const named = (kind: number): string =>
    FRAME_FORMAT.name(write([{ kind, payload: Buffer.alloc(0) }]), 0);
  expect([1, 2, 3, 4, 18].map(named)).toEqual(['HELLO', 'AUTH', 'PING', 'PONG', 'kind 18']);
});
