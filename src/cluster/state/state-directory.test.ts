import { expect, test } from 'vitest';
import { clusterDir, FILES, stateRoot } from './state-directory.ts';

test('uses HERMES_STATE, then XDG_STATE_HOME, then the home directory', () => {
  expect(stateRoot({ HERMES_STATE: '/a', XDG_STATE_HOME: '/b' })).toBe('/a');
  expect(stateRoot({ XDG_STATE_HOME: '/b' })).toBe('/b/hermes');
  expect(stateRoot({})).toMatch(/\/\.local\/state\/hermes$|^\/tmp\/hermes-/);
});

test('falls back to a stable short directory if the path is too long for sockets', () => {
  const long = { HERMES_STATE: `/${'long/'.repeat(20)}` };
  expect(stateRoot(long)).toMatch(/^\/tmp\/hermes-\d+\/[0-9a-f]{8}$/);
  expect(stateRoot(long)).toBe(stateRoot(long));
  expect(stateRoot(long)).not.toBe(stateRoot({ HERMES_STATE: `${long.HERMES_STATE}x` }));
});

test('keeps every socket path under 100 bytes', () => {
  for (let length = 1; length < 120; length++) {
    const dir = clusterDir('n'.repeat(24), { HERMES_STATE: `/${'d'.repeat(length)}` });
    for (const path of [
      FILES.control(dir),
      FILES.socket(dir, 'n64'),
      FILES.forward(dir, 'n64', 7101),
    ])
      expect(Buffer.byteLength(path)).toBeLessThan(100);
  }
});

test.each(['', '.', '..', '../x', 'a/b', 'a b', '-x', 'n'.repeat(25), 'ü'])(
  'rejects the cluster name "%s"',
  (name) => {
    expect(() => clusterDir(name, {})).toThrow('Invalid cluster name');
  },
);
