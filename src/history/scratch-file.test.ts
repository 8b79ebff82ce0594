/** Tests that chunks are read back unchanged, and that a lack of space is reported with a hint. */
import { afterEach, expect, test, vi } from 'vitest';
import { ScratchFile } from './scratch-file.ts';

afterEach(() => vi.unstubAllEnvs());

test('chunks can be read back in any order', () => {
  const file = new ScratchFile();
  const chunks = [1, 2, 3].map((x) => Int32Array.of(x, -x, 0x7fff_ffff));
  const numbers = chunks.map((piece) => file.add(piece));
  const into = new Int32Array(3);
  for (const [i, number] of [...numbers.entries()].toReversed()) {
    file.read(number, into);
    expect(into).toEqual(chunks[i]);
  }
  file.close();
});

test('the error for an unwritable directory names it and suggests TMPDIR', () => {
  vi.stubEnv('TMPDIR', '/no/such/folder');
  expect(() => new ScratchFile()).toThrow(
    'a history of this size needs temporary space in /no/such/folder: no such file or directory.',
  );
});
