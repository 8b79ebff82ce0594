import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { Machine } from './machine.ts';

const dataRoot = testDirectory();
const machine = new Machine({ dataRoot, logDir: dataRoot, iptables: undefined }, () => {});

test('erasing does not follow a link that has replaced the data directory', async () => {
  const foreign = join(dataRoot, 'foreign');
  mkdirSync(foreign);
  writeFileSync(join(foreign, 'file'), '');
  symlinkSync(foreign, join(dataRoot, 'n1'));
  await machine.erase('n1');
  expect(readdirSync(foreign)).toEqual(['file']);
  expect(readdirSync(join(dataRoot, 'n1'))).toEqual([]);
});

test('erasing recreates a data directory that its node has removed', async () => {
  await machine.erase('n2');
  expect(readdirSync(join(dataRoot, 'n2'))).toEqual([]);
});
