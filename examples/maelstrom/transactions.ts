#!/usr/bin/env node
/**
 * A node for `-w txn-list-append` and `-w txn-rw-register`. It stores the whole database as one value in lin-kv, which
 * each transaction replaces. Injectable bug: `no-compare` writes without compare-and-set, overwriting concurrent
 * transactions.
 */
import { update, serve } from './node.ts';

type Step = readonly [f: string, key: unknown, value: unknown];
type Database = Record<string, unknown>;

function run(steps: readonly Step[], database: Database): Step[] {
  return steps.map(([f, key, value]) => {
    const name = String(key);
    if (f === 'r') return [f, key, structuredClone(database[name] ?? null)];
    database[name] = f === 'w' ? value : [...((database[name] ?? []) as unknown[]), value];
    return [f, key, value];
  });
}

serve({
  async txn({ txn }) {
    let results: readonly Step[] = [];
    await update<Database>('database', {}, (database) => {
      results = run(txn as readonly Step[], database);
      return database;
    });
    return { txn: results };
  },
});
