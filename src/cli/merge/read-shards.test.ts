import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { readShards } from './read-shards.ts';

const dir = testDirectory();

async function file(name: string, text: string): Promise<string> {
  await writeFile(join(dir, name), text);
  return join(dir, name);
}

test('reports the problem with each unreadable shard file', async () => {
  const good = await file('good', '{"shard":{"part":1,"of":2},"valid":true,"results":[]}');
  const malformed = [
    await file('empty', ''),
    await file('torn', '{"shard": {'),
    await file('error', '{"error":{"message":"no room"}}'),
    await file('other', '{"valid":true,"results":[]}'),
  ];
  const { found, unread } = await readShards([good, ...malformed, good]);
  expect(found.map((shard) => shard.file)).toEqual([good]);
  expect(unread.map(({ why }) => why)).toEqual([
    'is empty: the shard ended before it had a verdict',
    'is not valid JSON or is truncated',
    'contains an error: no room',
    'does not contain a shard',
  ]);
  await expect(readShards(malformed)).rejects.toThrow('none of 4 files is a shard');
  await expect(readShards([join(dir, 'shard-*.json')])).rejects.toThrow('no such file');
});

test('takes the operations of a simulated shard for its updates if it has not counted them', async () => {
  const path = await file('simulated', '{"shard":{},"results":[],"totals":{"operations":20}}');
  expect((await readShards([path])).found[0]?.document.totals?.updates).toBe(20);
});
