import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { random } from '../../src/base/random.ts';
import { FAULT_KINDS, type FaultKind } from '../../src/nemesis/fault.ts';
import type { Nemesis } from '../../src/nemesis/custom-schedule.ts';
import { getSelector, KINDS, shapeNames } from '../../src/nemesis/kinds.ts';
import { findViolation } from '../../src/nemesis/constraints.ts';
import { readDoc } from './paths.ts';

const page = readDoc('reference/faults.md');
const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];

/** The shapes in the table, whose rows may list several of one kind. */
const rows = Array.from(page.matchAll(/^\| `([a-z]+):([^|]+) \|.*?\| ?([^|]*)\|$/gm)).flatMap(
  ([, kind = '', shapes = '', params = '']) =>
    Array.from(shapes.matchAll(/[a-z-]+/g), ([shape]) => ({
      kind: kind as FaultKind,
      shape,
      params: Array.from(params.matchAll(/`(\w+)`/g), ([, name = '']) => name),
    })),
);

describe('the table of shapes', () => {
  test('lists every shape exactly once', () => {
    const all = FAULT_KINDS.flatMap((kind) => shapeNames(kind).map((shape) => `${kind}:${shape}`));
    expect(rows.map(({ kind, shape }) => `${kind}:${shape}`).sort()).toEqual(all.sort());
  });

  test.each(rows)(
    '$kind:$shape has exactly the documented parameters',
    ({ kind, shape, params }) => {
      const select = getSelector({ kind, shape }, false);
      const generated = new Set<string>(KINDS[kind].usesRandomness ? ['seed'] : []);
      for (let seed = 0; seed < 40; seed++)
        for (const name of Object.keys(select?.(random(seed), NODES)?.params ?? {}))
          generated.add(name);
      expect([...generated].sort()).toEqual([...params].sort());
    },
  );
});

test('every kind has a row in the implementation table', () => {
  const section = readDoc('internals/fault-injection.md');
  const kinds = Array.from(section.matchAll(/^\| `([a-z]+)` \|/gm), ([, kind]) => kind);
  expect(kinds).toEqual([...FAULT_KINDS].filter((kind) => kinds.includes(kind)));
  expect(new Set(kinds)).toEqual(new Set(FAULT_KINDS));
});

test('the example schedule loads and obeys the guarantees of generated schedules', async () => {
  const [, source = ''] = /```ts\n([^`]+)```/.exec(page) ?? [];
  const dir = mkdtempSync(join(tmpdir(), 'hermes-mine-'));
  try {
    const file = join(dir, 'mine.ts');
    // The example imports only types, so it needs no installed package.
    writeFileSync(file, source);
    const { default: mine } = (await import(pathToFileURL(file).href)) as { default: Nemesis };
    for (let seed = 0; seed < 20; seed++) {
      const options = { durationNs: 12e9, intervalNs: undefined };
      const faults = mine.schedule(random(seed), NODES, options);
      for (const { kind, shape } of faults) expect(KINDS[kind].shapes).toHaveProperty(shape);
      expect(findViolation(faults, NODES)).toBeUndefined();
    }
  } finally {
    rmSync(dir, { recursive: true });
  }
});
