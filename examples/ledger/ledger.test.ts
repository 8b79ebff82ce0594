import { expect, test } from 'vitest';
import {
  checkTransactions,
  Definite,
  explain,
  random,
  record,
  type History,
} from '../../src/api.ts';
import { Ledger, type Step } from './ledger.ts';

/** Runs four clients whose transactions read two lists and append to one of them. */
async function runClients(ledger: Ledger): Promise<History> {
  const { run, history } = record();
  let entry = 0;

  async function client(me: number): Promise<void> {
    const rng = random(3).split(`client ${me}`);
    for (let i = 0; i < 25; i++) {
      const [a, b] = rng.shuffle([0, 1, 2]) as [number, number, number];
      const steps: Step[] = [
        ['r', a, null],
        ['r', b, null],
        ['append', b, ++entry],
      ];
      await run(me, { f: 'txn', key: 0, value: steps }, async () => {
        const results = await ledger.transact(steps);
        if (results === undefined) throw new Definite('conflict');
        return results;
      }).catch(() => {});
    }
  }

  await Promise.all([0, 1, 2, 3].map(client));
  return history;
}

test('is serializable when reads are validated at commit', async () => {
  const history = await runClients(new Ledger());
  const verdict = checkTransactions(history, { models: ['strict-serializable'] });
  expect(verdict.valid, explain(verdict)).toBe(true);
});

test('allows write skew when only writes are validated', async () => {
  const history = await runClients(new Ledger({ watchReads: false }));
  const verdict = checkTransactions(history, { models: ['serializable'] });
  expect(verdict.valid).toBe(false);
  expect(explain(verdict)).toContain('G2-item');
  expect(checkTransactions(history, { models: ['snapshot-isolation'] }).valid).toBe(true);
});
