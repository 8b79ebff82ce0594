import { expect, test } from 'vitest';
import etcd from '../../../targets/etcd.ts';
import nats from '../../../targets/nats.ts';
import type { Target } from '../../cluster/target.ts';
import type { Recipe } from '../diagnosis/recipe.ts';
import { translateServerSettings } from './translate-server-settings.ts';

function translate(target: Target, from: string, to: string, knobs: string[]): unknown {
  const recipe = { knobs, plan: { args: [...knobs, '--own'] } } as unknown as Recipe;
  return translateServerSettings(recipe, target.knobs?.(from) ?? {}, target.knobs?.(to) ?? {}).plan
    .args;
}

test('a server setting gets the spelling of the other build', () => {
  const knobs = ['--experimental-compaction-batch-limit=10', '--snapshot-count=1'];
  expect(translate(etcd, '3.4.23', '3.5.0', knobs)).toEqual([...knobs, '--own']);
  expect(translate(etcd, '3.4.23', '3.7.1', knobs)).toEqual([
    '--compaction-batch-limit=10',
    '--snapshot-count=1',
    '--own',
  ]);
});

test('a server setting is omitted if the other build lacks its value', () => {
  const catchUp = '--config=catch-up.conf';
  expect(translate(nats, '2.10.0', '2.9.10', ['--config=compaction.conf'])).toEqual(['--own']);
  expect(translate(nats, '2.9.10', '2.10.0', [catchUp])).toEqual([catchUp, '--own']);
  expect(translate(nats, '2.9.10', '2.8.4', [catchUp])).toEqual(['--own']);
});
