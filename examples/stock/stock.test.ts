import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { checkLinearizable, Definite, explain, record, type History } from '../../src/api.ts';
import { hermes, examplePath } from '../hermes.case.ts';
import model, { GOODS } from './model.ts';
import { Stock } from './stock.ts';

/** Runs four customers that alternate between ordering and reading the stock until an order is rejected. */
async function sellOut(stock: Stock): Promise<History> {
  const { run, history } = record();

  async function customer(me: number): Promise<void> {
    for (let soldOut = false; !soldOut;) {
      await run(me, { f: 'order', key: 1, value: 2 }, async () => {
        const order = await stock.order(2);
        if (order === undefined) throw new Definite('sold out');
        return order;
      }).catch(() => (soldOut = true));
      await run(me, { f: 'read', key: 1, value: null }, () => stock.read());
    }
  }

  await Promise.all([0, 1, 2, 3].map(customer));
  return history;
}

test('never oversells when orders are atomic', async () => {
  const verdict = checkLinearizable(await sellOut(new Stock(GOODS)), model);
  expect(verdict.valid, explain(verdict)).toBe(true);
});

test('oversells when the stock check and the decrement are not atomic', async () => {
  const verdict = checkLinearizable(await sellOut(new Stock(GOODS - 1, { careless: true })), model);
  expect(verdict.valid).toBe(false);
});

let dir: string;
beforeAll(async () => (dir = await mkdtemp(join(tmpdir(), 'hermes-stock-'))));
afterAll(() => rm(dir, { recursive: true }));

test('hermes check loads the model and the checker from files', async () => {
  const { header, events } = await sellOut(new Stock(GOODS));
  const file = join(dir, 'stock.jsonl');
  await writeFile(file, [header, ...events].map((line) => JSON.stringify(line)).join('\n'));
  const model = ['--model', examplePath('model.ts', import.meta.url)];
  const checker = `linearizable,${examplePath('checker.ts', import.meta.url)}`;
  const { code, document } = await hermes(['check', file, ...model, '--checker', checker]);
  expect(document).toMatchObject({
    valid: true,
    properties: [{ name: 'no-gaps', valid: true }],
  });
  expect(code).toBe(0);
});
