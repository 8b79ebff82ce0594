/**
 * Every script of a protocol does exactly what its transcript says. `HERMES_REWRITE=1` writes the
 * transcripts anew: review the difference as one would review code.
 */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Protocol } from '../protocol.ts';
import { transcribe } from './script.ts';

/** @param folder with a slash at its end */
export function transcripts(protocol: Protocol, folder: URL): void {
  const names = readdirSync(folder).filter((name) => name.endsWith('.txt'));
  const define = process.env['HERMES_REWRITE'] === '1' ? writesAnew : keeps;
  describe.each(names)('%s', (name) => {
    define(protocol, new URL(name, folder));
  });
}

function writesAnew(protocol: Protocol, path: URL): void {
  test('is written anew', () => {
    writeFileSync(path, transcribe(protocol, readFileSync(path, 'utf8')));
  });
}

function keeps(protocol: Protocol, path: URL): void {
  const text = readFileSync(path, 'utf8');

  test('does what its transcript says', () => {
    expect(transcribe(protocol, text)).toBe(text);
  });

  test('does the same when the state is saved and loaded after every step', () => {
    expect(transcribe(protocol, text, true)).toBe(text);
  });

  test('answers no request twice', () => {
    for (const world of text.split(/^\.? ?nodes /m)) {
      const answered = [...world.matchAll(/^n\d+ answers (\d+):/gm)].map(([, id]) => id);
      expect(new Set(answered).size).toBe(answered.length);
    }
  });
}
