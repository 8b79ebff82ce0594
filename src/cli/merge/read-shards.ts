/** Reads the output files of `hermes fuzz` or `hermes hunt` with `--shard` and `--json`, which may be empty or truncated. */
import { readFile } from 'node:fs/promises';
import { fileError } from '../../base/file-error.ts';
import { UserError } from '../../base/user-error.ts';
import { migrateResults } from '../../runner/run/results/migrate.ts';
import { HUNT_FORMAT, type HuntResult } from '../../search/hunt/hunt-result.ts';
import { migrateHunt, type StoredHunt } from '../../search/hunt/migrate-hunt.ts';
import type { FoundShard, IgnoredFile, ShardDocument } from './merge-shards.ts';

/** Either `found` or `hunts` is empty. */
export interface Shards {
  readonly found: readonly FoundShard[];
  readonly hunts: readonly HuntResult[];
  readonly unread: readonly IgnoredFile[];
}

/** Reads the shard files. Throws a `UserError` if a file does not exist or if none contains a shard. */
export async function readShards(files: readonly string[]): Promise<Shards> {
  const hunts: HuntResult[] = [];
  const found: FoundShard[] = [];
  const unread: IgnoredFile[] = [];
  for (const file of new Set(files)) {
    const text = await readFile(file, 'utf8').catch((error: unknown) => {
      throw fileError(file, 'read', error);
    });
    const parsed = parseShardDocument(text);
    if (typeof parsed === 'string') unread.push({ file, why: parsed });
    else if ('format' in parsed) hunts.push(parsed);
    else found.push({ file, document: parsed });
  }
  if (found.length > 0 && hunts.length > 0)
    throw new UserError(
      `${found[0]?.file} is a shard of hermes fuzz, but other files are from hermes hunt.`,
      'Merge the two kinds separately.',
    );
  if (found.length + hunts.length > 0) return { found, hunts, unread };
  const [first] = unread;
  throw new UserError(
    unread.length === 1
      ? `${first?.file} ${first?.why}.`
      : `none of ${unread.length} files is a shard: ${first?.file} ${first?.why}.`,
    'Create each file with a command such as: hermes fuzz --seeds 1..600 --shard 1/6 --json > shard-1.json',
  );
}

/** Parses a shard's JSON output. Returns the document, or a description of why the text is not one. */
function parseShardDocument(text: string): ShardDocument | HuntResult | string {
  if (text.trim() === '') return 'is empty: the shard ended before it had a verdict';
  const document = parseObject(text);
  if (document === undefined) return 'is not valid JSON or is truncated';
  if (document.error !== undefined) return `contains an error: ${document.error.message}`;
  if ('format' in document && document.format === HUNT_FORMAT)
    return migrateHunt(document as object as StoredHunt);
  const { shard, results } = document;
  return shard === undefined || !Array.isArray(results)
    ? 'does not contain a shard'
    : migrateShard(document as ShardDocument);
}

function migrateShard(shard: ShardDocument): ShardDocument {
  if (shard.totals === undefined) return { ...shard, results: shard.results.map(migrateResults) };
  // If a simulated shard has not counted its updates, the operations stand in for them.
  const totals: Omit<typeof shard.totals, 'updates'> = shard.totals;
  return { ...shard, totals: { updates: totals.operations, ...totals } };
}

function parseObject(
  text: string,
): (Partial<ShardDocument> & { readonly error?: { readonly message: string } }) | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}
