import { expect, test } from 'vitest';
import {
  checkLinearizable,
  Definite,
  explain,
  random,
  record,
  type History,
} from '../../src/api.ts';
import { Notes } from './notes.ts';

/** Runs five concurrent clients that read, write and replace three notes. */
async function runClients(notes: Notes): Promise<History> {
  const { run, history } = record();
  let version = 0;

  async function client(me: number): Promise<void> {
    const rng = random(7).split(`client ${me}`);
    for (let i = 0; i < 40; i++) {
      const key = rng.below(3);
      const seen = await run(me, { f: 'read', key, value: null }, () => notes.read(key));
      const next = ++version; // Unique values let each read identify the write that it observed.
      if (seen === null || rng.chance(1, 2))
        await run(me, { f: 'write', key, value: next }, () => notes.write(key, next));
      else
        await run(me, { f: 'cas', key, value: [seen, next] }, async () => {
          if (!(await notes.replace(key, seen, next))) throw new Definite('another version');
        }).catch(() => {}); // `record` has logged the failure and rethrown it.
    }
  }

  await Promise.all([0, 1, 2, 3, 4].map(client));
  return history;
}

test('is linearizable when the leader serves reads', async () => {
  const verdict = checkLinearizable(await runClients(new Notes()), 'cas-register');
  expect(verdict.valid, explain(verdict)).toBe(true);
});

test('returns stale values when a follower serves reads', async () => {
  const verdict = checkLinearizable(
    await runClients(new Notes({ fastReads: true })),
    'cas-register',
  );
  expect(verdict.valid).toBe(false);
  expect(explain(verdict)).toMatch(/^invalid: nonlinearizable on key \d/);
});
