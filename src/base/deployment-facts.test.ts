import { expect, test } from 'vitest';
import {
  canRunInParallel,
  holdsUserData,
  isSimulated,
  isUnmanaged,
  ownsNodes,
  toRuntimeFlags,
} from './deployment-facts.ts';

const FACTS = { isSimulated, isUnmanaged, holdsUserData, ownsNodes, canRunInParallel };

test.each([
  [{ runtime: 'sim' }, 'isSimulated ownsNodes canRunInParallel'],
  [{ runtime: 'netns' }, 'ownsNodes canRunInParallel'],
  [{ runtime: 'netns', hosts: ['a', 'b'] }, 'ownsNodes'],
  [{ runtime: 'compose' }, 'canRunInParallel'],
  [{ runtime: 'compose', services: { hasFixedSubnet: true } }, ''],
  [{ runtime: 'kubernetes', services: { kubernetes: { existing: false } } }, 'canRunInParallel'],
  [{ runtime: 'kubernetes', services: { kubernetes: { hasFixedNamespace: true } } }, ''],
  [{ runtime: 'kubernetes', services: { kubernetes: { existing: true } } }, 'holdsUserData'],
  [{ runtime: 'address a:1,b:1' }, 'isUnmanaged holdsUserData'],
  [{ runtime: 'cluster sim' }, ''],
])('the facts of %j are "%s"', (deployed, expected) => {
  const names = Object.entries(FACTS).flatMap(([name, holds]) => (holds(deployed) ? name : []));
  expect(names.join(' ')).toBe(expected);
});

test.each([
  ['process', { runtime: 'process', bin: 'build' }],
  ['docker', { runtime: 'docker', image: 'build' }],
  ['cluster docker', { cluster: 'docker', bin: 'build' }],
  ['address a:1, b:1', { address: 'a:1, b:1', bin: 'build' }],
])('restores the flags of the runtime "%s"', (runtime, flags) => {
  expect(toRuntimeFlags({ runtime }, 'build')).toEqual(flags);
});
