/** Implements the operations in MongoDB. Each key is a document whose `value` is a number or a list. */
import {
  Definite,
  type Op,
  type Outcome,
  Unavailable,
  type Value,
} from '../../src/cluster/target-api.ts';
import { type Document, type MongoClient, MongoError } from './mongodb-client.ts';

/** Identifies the collection and the key prefix of a run. */
export interface MongoKeys {
  readonly database: string;
  readonly collection: string;
  /** The name of the run, which prefixes each key. */
  readonly run: string;
}

/** The read and write concerns of a client. */
export interface Concerns extends MongoKeys {
  readonly read: 'linearizable' | 'majority' | 'local';
  readonly write: 1 | 'majority';
}

type MicroOp = readonly [f: 'r' | 'w' | 'append', key: number, value: Value];
type Connection = Pick<MongoClient, 'runCommand' | 'times' | 'nextTxnNumber' | 'close'>;

const DUPLICATE_KEY = 11_000;
/**
 * The server checks for NotWritablePrimary, NotPrimaryNoSecondaryOk and NotPrimaryOrSecondary before it writes. Errors
 * that interrupt a command, such as PrimarySteppedDown, are indeterminate.
 */
const NOT_PRIMARY: readonly unknown[] = [10_107, 13_435, 13_436];

/** Executes an operation without retries. */
export async function invokeMongo(
  client: Connection,
  concerns: Concerns,
  op: Op,
): Promise<Outcome | Value> {
  const { read: level, write: w } = concerns;
  const { f, key, value } = op;
  if (f === 'txn') return transact(client, concerns, value as readonly MicroOp[]);
  try {
    if (f !== 'read') return await change(client, concerns, op, { writeConcern: { w } });
    const afterClusterTime = level === 'majority' ? client.times.operation : undefined;
    return await findKey(client, concerns, key, {
      readConcern: { level, afterClusterTime },
      $readPreference: { mode: level === 'majority' ? 'nearest' : 'primary' },
    });
  } catch (error) {
    throw asDefinite(client, error, f) ?? error;
  }
}

/** Converts a MongoDB error to `Definite`, or returns undefined if it does not prove that the command had no effect. */
function asDefinite(client: Connection, error: unknown, f: string): Definite | undefined {
  if (!(error instanceof MongoError)) return undefined;
  // A compare-and-set that expects an absent key inserts the document, so a duplicate key means a mismatch.
  if (error.code === DUPLICATE_KEY) return new Definite(f === 'cas' ? 'mismatch' : 'conflict');
  if (!NOT_PRIMARY.includes(error.code)) return undefined;
  client.close(); // The next connection finds the new primary.
  return new Unavailable(error.message);
}

/** Reads a register or a list. An absent key reads as null. `options` holds concerns or a transaction's fields. */
export async function findKey(
  client: Connection,
  { database, collection, run }: MongoKeys,
  key: number,
  options: Document,
): Promise<Value> {
  const filter = { _id: `${run}/${key}` };
  const { cursor } = await client.runCommand(
    { find: collection, filter, singleBatch: true, ...options },
    database,
  );
  const [found] = (cursor as { readonly firstBatch: readonly Document[] }).firstBatch;
  return (found?.['value'] ?? null) as Value;
}

const OPERATORS: Readonly<Record<string, string>> = { add: '$inc', append: '$push' };

async function change(
  client: Connection,
  { database, collection, run }: MongoKeys,
  { f, key, value }: Op,
  options: Document,
): Promise<Outcome> {
  const [expected, next] = f === 'cas' ? (value as readonly Value[]) : [undefined, value];
  const command = {
    findAndModify: collection,
    query: { _id: `${run}/${key}`, value: expected },
    update: { [OPERATORS[f] ?? '$set']: { value: next } },
    upsert: expected === undefined || expected === null,
    new: f === 'add',
    ...options,
  };
  const response = await client.runCommand(command, database);
  if ((response['lastErrorObject'] as Document)['n'] === 0) throw new Definite('mismatch');
  if (f !== 'getset' && f !== 'add') return { type: 'ok', value };
  return {
    type: 'ok',
    value,
    result: ((response['value'] as Document | null)?.['value'] ?? null) as Value,
  };
}

/**
 * Runs the micro-operations in one transaction. Any error before the commit is definite, because the commit is then
 * never sent.
 */
async function transact(
  client: Connection,
  concerns: Concerns,
  microOps: readonly MicroOp[],
): Promise<Value> {
  const txn = { txnNumber: client.nextTxnNumber(), autocommit: false };
  const level = concerns.read === 'local' ? 'local' : 'snapshot';
  const results: MicroOp[] = [];
  try {
    for (const [i, [f, key, value]] of microOps.entries()) {
      const options = {
        ...txn,
        ...(i === 0 && { startTransaction: true, readConcern: { level } }),
      };
      if (f !== 'r') await change(client, concerns, { f, key, value }, options);
      results.push([f, key, f === 'r' ? await findKey(client, concerns, key, options) : value]);
    }
  } catch (error) {
    client.runCommand({ abortTransaction: 1, ...txn }, 'admin').catch(() => {});
    throw asDefinite(client, error, 'txn') ?? aborted(error as Error);
  }
  const commit = { commitTransaction: 1, ...txn, writeConcern: { w: concerns.write } };
  await client.runCommand(commit, 'admin').catch((error: Error) => {
    // The server attaches `TransientTransactionError` only to failures without persistent effects (see its
    // error_labels.cpp).
    if (error instanceof MongoError && error.labels.includes('TransientTransactionError'))
      throw aborted(error);
    throw new Error(`commitTransaction failed: ${error.message}`);
  });
  return results;
}

const WRITE_CONFLICT = 112;

function aborted(error: Error): Definite {
  if (!(error instanceof MongoError)) return new Unavailable(error.message);
  return new Definite(error.code === WRITE_CONFLICT ? 'conflict' : error.message);
}
