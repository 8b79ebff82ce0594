// A test as a user would write it, importing only the package by name.
import { Definite as MainDefinite, fuzz, serve, type Workload } from 'hermes';
import {
  checkLinearizable,
  Definite,
  explain,
  record,
  type History,
  type Verdict,
} from 'hermes/check';
import { expect, test } from 'vitest';

async function twoClients(
  write: (value: number) => Promise<void>,
  read: () => Promise<number>,
): Promise<History> {
  const { run, history } = record();
  await run(0, { f: 'write', key: 1, value: 1 }, () => write(1));
  await Promise.all([
    run(0, { f: 'write', key: 1, value: 2 }, () => write(2)),
    run(1, { f: 'read', key: 1, value: null }, read),
  ]);
  await run(1, { f: 'read', key: 1, value: null }, read);
  return history;
}

test('accepts a correct store as linearizable', async () => {
  let value = 0;
  const history = await twoClients(
    async (v) => void (value = v),
    async () => value,
  );
  const verdict: Verdict = checkLinearizable(history, 'register');
  expect(verdict.valid, explain(verdict)).toBe(true);
});

test('detects a store that loses writes', async () => {
  const history = await twoClients(
    async () => undefined,
    async () => 1,
  );
  const verdict = checkLinearizable(history, 'register');
  expect(verdict.valid).toBe(false);
  expect(explain(verdict)).toContain('1');
});

test('exports the type of a custom workload', () => {
  const workload: Workload<null> = {
    name: 'reads',
    needs: ['read'],
    checks: ['linearizable'],
    mix: { read: 1 },
    init: () => null,
    next: (_state, { key }) => ({ f: 'read', key, value: null }),
  };
  expect(
    workload.next(null, {
      process: 0,
      node: 'n1',
      key: 1,
      random: undefined as never,
      seen: undefined,
    }),
  ).toEqual({ f: 'read', key: 1, value: null });
});

test('both entry points share their classes', () => {
  expect(MainDefinite).toBe(Definite);
});

test('loads the runner and the store on demand', async () => {
  const { verdict } = await fuzz({ runtime: 'sim', ops: 200, seed: 1, allowMissingFaults: true });
  expect(verdict.valid, explain(verdict)).toBe(true);
  await expect(serve({ protocol: 'none' } as never)).rejects.toThrow('"none"');
}, 120_000);
