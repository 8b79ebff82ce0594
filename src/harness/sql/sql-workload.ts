/** Loads a user's SQL file as a workload, whose operations are the file's transactions and the evaluation of its invariants. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { fileError } from '../../base/file-error.ts';
import { fromKeys } from '../../base/from-keys.ts';
import type { Loaded } from '../../base/modules/user-module.ts';
import { pickWeighted } from '../../base/random.ts';
import { INVARIANTS } from '../../checkers/properties/invariants.ts';
import type { Workload } from '../clients/workload.ts';
import { mentionsKey, parseScript, type Script } from './script.ts';

interface State {
  readonly mix: Readonly<Record<string, number>>;
  isViolated: boolean;
}

export interface SqlWorkload extends Loaded<Workload> {
  readonly script: Script;
}

/** Evaluations are frequent, so that few transactions lie between the last one that passed and the first that failed. */
const EVALUATION_PERCENT = 15;

export async function loadSqlWorkload(file: string): Promise<SqlWorkload> {
  const bytes = await readFile(file).catch((error: unknown) => {
    throw fileError(file, 'read', error);
  });
  const encoding = { 0xff: 'utf-16le', 0xfe: 'utf-16be' }[bytes[0] ?? 0] ?? 'utf-8';
  const script = parseScript(file, new TextDecoder(encoding).decode(bytes));
  const name =
    basename(file)
      .replace(/\.sql$/i, '')
      .replaceAll(/[^\w-]/g, '-') || 'sql';
  const module = { path: resolve(file), sha256: createHash('sha256').update(bytes).digest('hex') };
  return { value: createWorkload(name, script) as Workload, module, script };
}

function createWorkload(
  name: string,
  { transactions, invariants, isKeyed }: Script,
): Workload<State> {
  const hasKeyedInvariant = [...invariants.values()].some(mentionsKey);
  return {
    name,
    needs: ['txn'],
    checks: [INVARIANTS, 'stats'],
    header: { keyed: isKeyed },
    mix: fromKeys([...transactions.keys()], () => 1),
    // Most anomalies need transactions that meet on data that no other has changed yet.
    defaults: { keys: 2, opsPerKey: 8, concurrency: 8 },
    // The transactions need no translation, but with an adapter the target need not list them as its operations.
    adapter: () => ({ request: (op) => op, complete: (_, outcome) => outcome }),
    init: ({ mix }) => ({ mix, isViolated: false }),
    next({ mix, isViolated }, { key, random }) {
      if (isViolated) return 'done';
      if (random.chance(EVALUATION_PERCENT, 100)) return { f: INVARIANTS, key, value: null };
      const f = pickWeighted(random, mix, Object.keys(mix)) as string;
      return { f, key, value: random.below(1_000_000) };
    },
    update(state, { f, type, result }) {
      state.isViolated ||=
        f === INVARIANTS && type === 'ok' && Array.isArray(result) && result.length > 0;
    },
    final: (_, keys) =>
      (hasKeyedInvariant ? keys : [0]).map((key) => ({ f: INVARIANTS, key, value: null })),
  };
}
