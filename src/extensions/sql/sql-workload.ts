/** Loads a user's SQL file as a workload, whose operations are the file's transactions and the evaluation of its invariants. */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { WorkloadError } from '../../base/client-error.ts';
import { fileError } from '../../base/file-error.ts';
import { fromKeys } from '../../base/from-keys.ts';
import type { Loaded } from '../../base/modules/user-module.ts';
import { pickWeighted } from '../../base/random.ts';
import { INVARIANTS } from '../../checkers/properties/invariants.ts';
import { listObservedLines } from '../../checkers/properties/invariants-changes.ts';
import type { Workload } from '../../runner/clients/workload.ts';
import { advanceRound, type Rounds, startRounds, updateRounds } from './rounds.ts';
import { isRepeatable } from './scope.ts';
import { type Definitions, parseScript, type Script } from './script.ts';
import type { Dialect } from '../../cluster/target/sql-access.ts';
import { mentionsKey, scriptError } from './statement.ts';
import { listUnobservedLines } from './writes.ts';

interface State {
  readonly mix: Readonly<Record<string, number>>;
  /** The number of seeds from which each transaction draws its own. */
  readonly rounds: Rounds | undefined;
  isViolated: boolean;
}

export interface SqlWorkload extends Loaded<Workload> {
  readonly script: Script;
}

/** Evaluations are frequent, so that few transactions lie between the last one that passed and the first that failed. */
const EVALUATION_PERCENT = 15;
/** There are so many seeds that two transactions hardly ever draw the same values. */
const SEEDS = 2 ** 32;

export async function loadSqlWorkload(file: string): Promise<SqlWorkload> {
  const bytes = await readFile(file).catch((error: unknown) => {
    throw fileError(file, 'read', error);
  });
  const script = parseInAnyDialect(file, decode(file, bytes));
  const name =
    basename(file)
      .replace(/\.sql$/i, '')
      .replaceAll(/[^\w-]/g, '-') || 'sql';
  const module = { path: resolve(file), sha256: createHash('sha256').update(bytes).digest('hex') };
  return { value: createWorkload(name, script) as Workload, module, script };
}

/** A decoder would silently replace invalid bytes, and so change the data of a dump. */
function decode(file: string, bytes: Buffer): string {
  const utf16 = { 0xff: 'utf-16le', 0xfe: 'utf-16be' }[bytes[0] ?? 0];
  if (utf16 !== undefined || isUtf8(bytes)) return new TextDecoder(utf16).decode(bytes);
  const lines = bytes.toString('latin1').split('\n');
  throw scriptError(
    file,
    lines.findIndex((line) => !isUtf8(Buffer.from(line, 'latin1'))) + 1,
    'the line is not valid UTF-8',
    'Convert the file, or dump the data with mysqldump --hex-blob or pg_dump --encoding=UTF8.',
  );
}

/** A plan needs the names of the transactions before the target is known. The wrong quoting rules can only hide some. */
function parseInAnyDialect(file: string, text: string): Script {
  const looksLikeMysql = /^\s*(?:#|DELIMITER\b)|`|\\'/im.test(text);
  const scripts: Script[] = [];
  const errors: unknown[] = [];
  for (const dialect of looksLikeMysql ? ['mysql', 'postgres'] : ['postgres', 'mysql'])
    try {
      scripts.push(parseScript(file, text, dialect as Dialect));
    } catch (error) {
      errors.push(error);
    }
  const [best] = scripts.toSorted((a, b) => b.transactions.size - a.transactions.size);
  if (best === undefined) throw errors[0];
  return best;
}

/**
 * Parses the script again in the target's dialect, with the variables of the plan. It is changed in place, because the
 * workload refers to it.
 */
export function adoptDialect(script: Script, dialect: Dialect, variables: Definitions = {}): void {
  if (script.dialect === dialect && isDeepStrictEqual(script.variables, variables)) return;
  const parsed = parseScript(script.file, script.text, dialect, variables);
  const hidden = [...script.transactions.keys()].find((name) => !parsed.transactions.has(name));
  if (hidden !== undefined)
    throw new WorkloadError(
      `${script.file}: the transaction ${hidden} starts inside a quote or a comment.`,
      `Check that the file follows the quoting rules of ${dialect}.`,
    );
  Object.assign(script, parsed);
}

function createWorkload(name: string, script: Script): Workload<State> {
  let unobserved: readonly number[] = [];
  return {
    name,
    needs: ['txn'],
    needsContention: true,
    checks: [INVARIANTS, 'stats'],
    get header() {
      const omissions = (script.supplement?.omissions ?? []).map(
        ({ problem, remedy }) => `${problem} (${remedy})`,
      );
      return {
        keyed: script.isKeyed,
        unobservedLines: listUnobservedLines(script),
        ...(omissions.length > 0 && { omissions }),
      };
    },
    mix: fromKeys([...script.transactions.keys()], () => 1),
    // Most anomalies need transactions that meet on data that no other has changed yet.
    defaults: { keys: script.hasKey ? 2 : 1, opsPerKey: 8, concurrency: 8 },
    // The transactions need no translation, but with an adapter the target need not list them as its operations.
    adapter: () => ({ request: (op) => op, complete: (_, outcome) => outcome }),
    init({ mix, ops }) {
      unobserved = listUnobservedLines(script);
      // Without a repetition, the only round is also what all transactions contend for.
      const rounds = script.hasKey ? undefined : startRounds(ops, unobserved, isRepeatable(script));
      return { mix, rounds, isViolated: false };
    },
    next({ mix, rounds, isViolated }, at) {
      if (isViolated) return 'done';
      const key = rounds === undefined ? at.key : advanceRound(rounds);
      if (typeof key !== 'number') return key;
      if (at.random.chance(EVALUATION_PERCENT, 100)) return { f: INVARIANTS, key, value: null };
      const f = pickWeighted(at.random, mix, Object.keys(mix)) as string;
      return { f, key, value: at.random.below(SEEDS) };
    },
    update(state, event) {
      const { f, type, result } = event;
      state.isViolated ||=
        f === INVARIANTS && type === 'ok' && Array.isArray(result) && result.length > 0;
      if (state.rounds !== undefined) updateRounds(state.rounds, event);
    },
    isUpdate: (completion) =>
      completion.f !== INVARIANTS && listObservedLines(completion, unobserved).length > 0,
    final({ rounds }, keys) {
      const isPerKey = [...script.invariants.values()].some(mentionsKey);
      return (isPerKey ? keys : [rounds?.key ?? 0]).map((key) => ({
        f: INVARIANTS,
        key,
        value: null,
      }));
    },
  };
}
