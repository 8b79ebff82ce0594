import { expect, test } from 'vitest';
import type { NodeInfo } from './node-info.ts';
import type { Target } from '../target.ts';
import { getSpec, withSpec } from './target-spec.ts';
import { configureTarget } from './configure-target.ts';

const BUILD = { path: '/mine/some-db', sha256: 'ab' };

function db(mode = 'strict'): Target {
  return {
    name: 'some-db',
    needs: [{ program: 'some-db', package: 'some-db' }],
    operations: ['read'],
    inMode: db,
    program: () => ({
      command: 'some-db',
      args: [mode],
      env: { SOME_DB_LOG_LEVEL: '1', LOG_LEVEL: '2' },
    }),
    ready: async () => {},
    connect: () => Promise.reject(new Error('not here')),
  };
}

test('combines mode, build and arguments and records them for later processes', () => {
  const own = withSpec(db(), { kind: 'module', path: '/some-db.ts', name: 'some-db' });
  const chosen = { mode: 'loose', build: BUILD, args: ['--fast'] };
  const used = configureTarget(own, chosen);
  const start = { bootstrap: true, initialMembers: [] };
  expect(used.program?.({} as NodeInfo, start)).toMatchObject({
    command: BUILD.path,
    args: ['loose', '--fast'],
  });
  expect(getSpec(used)).toEqual({ ...getSpec(own), ...chosen });
  expect(configureTarget(own, {}).program?.({} as NodeInfo, start).args).toEqual(['strict']);
});

test('drops an environment variable that a flag overrides', () => {
  const used = configureTarget(db(), { args: ['--log-level=3', '--kind', 'size'] });
  const program = used.program?.({} as NodeInfo, { bootstrap: true, initialMembers: [] });
  expect(program?.env).toEqual({ LOG_LEVEL: '2' });
});
