/**
 * Checks the shrunk examples in `histories/examples/shrunk`: each schedule must still fail, only with its bug, and its
 * diagrams must be up to date. `HERMES_REWRITE=1` regenerates the diagrams.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { loadProtocol } from '../protocols/protocols.ts';
import { replay } from '../sim/replay.ts';
import { parseRun } from '../sim/run-text.ts';
import type { Failure } from '../sim/watcher.ts';
import { failureOptions, renderSteps } from './shrink-steps.ts';

const directory = fileURLToPath(new URL('../../../histories/examples/shrunk/', import.meta.url));
const bugs = readdirSync(directory);

test('finds several examples', () => expect(bugs.length).toBeGreaterThanOrEqual(3));

describe.each(bugs)('%s', (bug) => {
  const file = (name: string): string => join(directory, bug, name);
  const text = readFileSync(file('steps.txt'), 'utf8');
  const { protocol: name, config, steps } = parseRun(text);
  const protocol = loadProtocol(name) ?? loadProtocol('hermes')!.dataPath!;
  const kind = /^# (history|invariant|crash|progress) /m.exec(text)?.[1] as Failure['kind'];
  const options = failureOptions(kind);

  test('fails within a few steps, and only with its bug', () => {
    expect(protocol.name).toBe(name);
    expect(config.bugs).toEqual([bug]);
    expect(steps.length).toBeLessThan(20);
    expect(replay(protocol, config, steps, options).failure?.kind).toBe(kind);
    const withoutBug = { ...options, checkEvery: 1 };
    expect(replay(protocol, { ...config, bugs: [] }, steps, withoutBug).failure).toBeUndefined();
  });

  test('has up-to-date diagrams', () => {
    const failure = replay(protocol, config, steps, options).failure!;
    const files = renderSteps({ protocol, config, steps, failure });
    const named = { 'steps.txt': files.steps, 'diagram.txt': files.text, 'diagram.svg': files.svg };
    for (const [part, drawn] of Object.entries(named)) {
      if (process.env['HERMES_REWRITE'] !== undefined) writeFileSync(file(part), drawn);
      expect(readFileSync(file(part), 'utf8')).toBe(drawn);
    }
  });
});
