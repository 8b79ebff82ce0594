import { expect, test } from 'vitest';
import { fromKeys } from '../base/from-keys.ts';
import { FAULT_KINDS } from './kinds.ts';
import { parseNemesis } from './nemesis.ts';
import { partitionBySupport, type SelectedFaults } from './support.ts';

const NO_NETEM = 'the kernel has no sch_netem';
const SUPPORT = {
  ...fromKeys(FAULT_KINDS, () => true as const),
  loss: 'TCP has no packets here',
  'link:reorder': NO_NETEM,
  'link:corrupt': NO_NETEM,
};

function select(nemesis: string, nodes = ['n1', 'n2', 'n3']): SelectedFaults {
  return partitionBySupport(parseNemesis([nemesis]), nodes, SUPPORT, false);
}

test('reports the unsupported shapes of a kind that is otherwise supported', () => {
  expect(select('link').skipped).toEqual([
    { kind: 'link', reason: `reorder, corrupt not supported: ${NO_NETEM}` },
  ]);
  expect(select('link:[delay,rate]').skipped).toEqual([]);
});

test.each(['all', 'swarm'])('%s skips an unsupported kind', (word) => {
  const { usable, skipped } = select(word);
  expect(skipped).toContainEqual({ kind: 'loss', reason: SUPPORT.loss });
  expect(usable.map(({ kind }) => kind)).not.toContain('loss');
});

test('rejects a named kind or shape that is unsupported, or that needs more nodes', () => {
  expect(() => select('loss')).toThrow(SUPPORT.loss);
  expect(() => select('link:[rate,corrupt]')).toThrow(
    `--nemesis link:[rate,corrupt] is not supported here: ${NO_NETEM}.`,
  );
  expect(() => select('partition:bridge', ['n1', 'n2'])).toThrow('is not possible with 2 nodes');
  expect(select('partition', ['n1', 'n2']).usable[0]?.shapes).not.toContain('bridge');
});
