/** Tests `hermes explore` from flags to output, within the test process. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { Space } from '../../kv/explore/space.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { hermes } from '../../kv/protocols/hermes/hermes.ts';
import { resolveBounds, resolveModel } from './explore-flags.ts';
import { runExploreSession } from './explore-session.ts';
import type { ExploreFlags } from './flags.ts';
import { parsePath, walkInteractively } from './interactive-walk.ts';

const dir = testDirectory();
const DEFAULTS: ExploreFlags = { symmetry: true, reduce: true, order: 'bfs', seed: 1 };

async function session(flags: Partial<ExploreFlags>) {
  const lines: string[] = [];
  const { valid, document } = await runExploreSession(
    { ...DEFAULTS, ...flags },
    {
      again: 'hermes explore',
      quiet: false,
      print: (line) => lines.push(line),
      note: () => undefined,
      progress: () => undefined,
    },
  );
  return { valid, document: document as Record<string, unknown>, text: lines.join('\n') };
}

test('reports the number of states when valid', async () => {
  const { valid, document, text } = await session({ nodes: 2, writes: '1,1' });
  expect([valid, document['distinct'], document['depth']]).toEqual([true, 164, 11]);
  expect(text).toMatch(/^✔ valid .*\(164\)/);
  expect(text).toContain('2 nodes, writes 1,1; any message may be lost, duplicated or');
});

test('draws the counterexample when invalid', async () => {
  const { valid, document, text } = await session({ nodes: 3, writes: '1', bug: ['M2'] });
  expect(valid).toBe(false);
  expect(document['steps']).toEqual(['n1 set k0 a']);
  expect(text).toMatch(/^✘ invalid {3}I8: k0 2\.0 was observed/);
  expect(text).toMatch(/c1 write a ─+▶│ W 2\.0=a/);
});

test('names the limit that was reached when unknown, and suggests a fix', async () => {
  const { valid, text } = await session({ config: '3-w110', 'max-states': 100 });
  expect(valid).toBe('unknown');
  expect(text).toContain('the state limit was reached');
  expect(text).toContain('a larger --max-states');
});

test('explores the TLA+ specification by name', async () => {
  const { valid, document } = await session({ config: 'tla-2x1' });
  expect([valid, document['distinct']]).toEqual([true, 31]);
});

test('writes the state graph', async () => {
  const dot = join(dir, 'states.dot');
  const { document } = await session({ nodes: 2, writes: '1', dot });
  const graph = readFileSync(dot, 'utf8');
  expect(graph.match(/^ {2}s\d+ \[label/gm)).toHaveLength(document['distinct'] as number);
  expect(graph).toContain('s0 -> s1 [label="n1 set k0 a\\l"]');
});

describe('flags', () => {
  const flags = (more: Partial<ExploreFlags>): ExploreFlags => ({ ...DEFAULTS, ...more });

  test('a flag overrides the named configuration', () => {
    const bounds = resolveBounds(
      flags({ config: '3-w110-rem1', removals: 2, rmws: '0,0,1' }),
      hermes,
    );
    expect(bounds).toMatchObject({ nodes: 3, writes: [1, 1, 0], rmws: [0, 0, 1], removals: 2 });
  });

  test('--loss selects the multiset network and allows a retransmission', () => {
    expect(resolveBounds(flags({ loss: 2 }), hermes)).toMatchObject({
      network: 'bag',
      loss: 2,
      resends: 2,
    });
    expect(resolveBounds(flags({}), hermes).network).toBe('set');
  });

  test('--rules published injects bugs but sets no options', () => {
    const { bugs, options } = resolveBounds(flags({ rules: 'published' }), hermes);
    expect(bugs).toContain('published-rmw');
    expect(options).not.toHaveProperty('o3');
    expect(resolveBounds(flags({ bug: ['M27'] }), hermes).options).toHaveProperty('o3', true);
  });

  test.each([
    [{ config: '3-x' }, /Unknown configuration/],
    [{ writes: '1,1,1,1' }, /expected a count for each of 3 nodes/],
    [{ writes: '1,x' }, /expected a count/],
    [{ invariant: ['I99'] }, /Unknown invariant "I99"/],
    [{ bug: ['M99'] }, /no bug "M99"/],
    [{ writes: '27' }, /At most 26/],
  ])('rejects %j', (wrong, message) => {
    expect(() => resolveBounds(flags(wrong), hermes)).toThrow(message);
  });
});

describe('interactive mode', () => {
  async function walk(typed: string, path: string, isTTY = true): Promise<string> {
    const lines: string[] = [];
    const input = Object.assign(new PassThrough(), { isTTY });
    input.end(typed);
    const { model } = resolveModel({ ...DEFAULTS, nodes: 2, writes: '1' });
    const options = { path: parsePath(path), again: 'hermes explore', input, ask: () => undefined };
    await walkInteractively(new Space(model), { ...options, print: (line) => lines.push(line) });
    return lines.join('\n');
  }

  test('takes steps by number, goes back, and prints the command that returns to the current state', async () => {
    const text = await walk('1\n1\nb\nd\n7\nq\n', '');
    expect(text).toContain('   1  n1 set k0 a');
    expect(text).toContain('   1  n2 receives INV k0 2.0 ="a" from n1');
    expect(text).toContain('return here with: hermes explore --step --path 1,1');
    expect(text).toMatch(/clients +n1 +n2/);
    expect(text).toContain('there is no step 7');
    expect(text.match(/return here with: .*/g)?.map((line) => line.split(' ').at(-1))).toEqual([
      '--step',
      '1',
      '1,1',
      '1',
    ]);
  });

  test('shows the end of the path when there is no terminal', async () => {
    expect(await walk('', '1,1,1', false)).toContain('n1  V 2.0=a');
  });

  test('rejects a step that does not exist', async () => {
    await expect(walk('', '1,9')).rejects.toThrow('There is no step 9 after 1.');
    expect(() => parsePath('1,x')).toThrow('expected a list of step numbers');
  });
});
