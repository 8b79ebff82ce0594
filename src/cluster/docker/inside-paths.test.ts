import { expect, test } from 'vitest';
import { insideCommand, insidePath } from './inside-paths.ts';

test('maps hermes source files to their JavaScript copies in the image', () => {
  expect(insidePath('/a/src/kv/server/main.ts', '/a/src')).toBe(
    '/opt/hermes/src/kv/server/main.js',
  );
  expect(insidePath('/a/dist/src/kv/server/main.js', '/a/dist/src')).toBe(
    '/opt/hermes/src/kv/server/main.js',
  );
  expect(insidePath('/a/other/main.ts', '/a/src')).toBeUndefined();
  expect(insidePath('--id=1', '/a/src')).toBeUndefined();
});

test('translates a local command line for the image', () => {
  const argv = [process.execPath, '/a/src/kv/server/main.ts', '--id=1', '--data=/data'];
  expect(insideCommand(argv, '/a/src')).toEqual([
    '/usr/local/bin/node',
    '/opt/hermes/src/kv/server/main.js',
    '--id=1',
    '--data=/data',
  ]);
  const traced = [process.execPath, '--trace', '/logs/n1.trace.jsonl'];
  expect(insideCommand(traced, '/a/src', '/logs/n1.trace.jsonl')).toEqual([
    '/usr/local/bin/node',
    '--trace',
    '/dev/stdout',
  ]);
  expect(() => insideCommand(['/usr/bin/etcd'], '/a/src')).toThrow(
    /does not contain \/usr\/bin\/etcd/,
  );
});
