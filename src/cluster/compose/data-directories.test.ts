import { expect, test } from 'vitest';
import type { Engine } from '../docker/engine.ts';
import { type ContainerMount, mayHaveVolumes, selectDataDirectories } from './data-directories.ts';

const COPY = {
  root: '/files',
  directories: ['/files/data', '/files/data/a', '/files/data/ab', '/files/data/a/wal'],
};

const volume = (Source: string, RW = true): ContainerMount => ({ Type: 'volume', Source, RW });
const bind = (Source: string, RW = true): ContainerMount => ({ Type: 'bind', Source, RW });
const select = (mounts: ContainerMount[], others: ContainerMount[] = []): string[] =>
  selectDataDirectories(mounts, others, COPY).map(({ path }) => path);

test('selects writable volumes and copied directories, each once', () => {
  const mounts = [volume('/v'), volume('/v'), bind('/files/data/a/wal'), bind('/files/data/a')];
  expect(selectDataDirectories(mounts, [], COPY)).toEqual([
    { volume: '/v', path: '/v' },
    { volume: '/files', path: '/files/data/a' },
  ]);
});

test("omits read-only mounts, single files and the user's own directories", () => {
  expect(select([volume('/v', false), bind('/files/db.conf'), bind('/home/me/data')])).toEqual([]);
});

test('omits a directory if another service can write to any part of it', () => {
  const mounts = [volume('/v'), bind('/files/data/a')];
  expect(select(mounts, [volume('/v'), bind('/files/data')])).toEqual([]);
  expect(select(mounts, [bind('/files/data/a/wal')])).toEqual(['/v']);
  expect(select(mounts, [volume('/v', false), bind('/files/data/ab')])).toEqual([
    '/v',
    '/files/data/a',
  ]);
});

test('rules out volumes only if neither the project nor a local image declares one', async () => {
  const check = (call: Engine['call']): Promise<boolean> =>
    mayHaveVolumes({ call } as Engine, [{ image: 'db' }]);
  expect(await check(async () => '{"Volumes":null}')).toBe(false);
  expect(await check(async () => '{"Volumes":{"/data":{}}}')).toBe(true);
  expect(await check(() => Promise.reject(new Error('No such image')))).toBe(true);
});
