/**
 * Checks that every script of a protocol reproduces its transcript. `HERMES_REWRITE=1` regenerates the transcripts;
 * review the diff like any code change.
 */
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { Protocol } from '../protocol.ts';
import { Script } from './script.ts';

/** @param directory The directory of scripts, with a trailing slash. */
export function testTranscripts(protocol: Protocol, directory: URL): void {
  const names = readdirSync(directory).filter((name) => name.endsWith('.txt'));
  const define = process.env['HERMES_REWRITE'] === '1' ? defineRewrite : defineChecks;
  describe.each(names)('%s', (name) => {
    define(protocol, new URL(name, directory));
  });
}

function defineRewrite(protocol: Protocol, path: URL): void {
  test('is regenerated', () => {
    writeFileSync(path, transcribe(protocol, readFileSync(path, 'utf8')));
  });
}

function defineChecks(protocol: Protocol, path: URL): void {
  const text = readFileSync(path, 'utf8');

  test('matches its transcript', () => {
    expect(transcribe(protocol, text)).toBe(text);
  });

  test(
    'matches its transcript when the state is saved and loaded after every step',
    { timeout: 120_000 },
    () => {
      expect(transcribe(protocol, text, true)).toBe(text);
    },
  );

  test('never responds twice to a request', () => {
    for (const world of text.split(/^\.? ?nodes /m)) {
      const responded = [...world.matchAll(/^n\d+ responds to (\d+):/gm)].map(([, id]) => id);
      expect(new Set(responded).size).toBe(responded.length);
    }
  });
}

/** Runs a script file and returns it with regenerated transcripts. */
function transcribe(protocol: Protocol, text: string, reload = false): string {
  const script = new Script(protocol, reload);
  const blocks = text.trimEnd().split(/\n{2,}/);
  const transcribedBlocks = blocks.map((block) => {
    const [commands = ''] = block.split(/^----$/m);
    const lines = commands.trimEnd().split('\n');
    const commandLines = lines.filter((line) => line.trim() !== '' && !line.startsWith('#'));
    if (commandLines.length === 0) return lines.join('\n');
    const output = commandLines.flatMap((line) => {
      try {
        return script.run(line);
      } catch (error) {
        throw new Error(`${(error as Error).message} in:\n${block}`, { cause: error });
      }
    });
    return [...lines, '----', ...output].join('\n');
  });
  return `${transcribedBlocks.join('\n\n')}\n`;
}
