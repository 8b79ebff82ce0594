/** Reads and cleans the logs of a run's nodes. They are streamed, because a long run can write gigabytes. */
import { createReadStream } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { NodeName } from '../../base/operation.ts';
import { redact } from '../../base/secrets.ts';
import { lastLines } from '../cluster/testbed/node-process.ts';
import { writeAtomically } from '../../history/write-atomically.ts';
import { findPanic, type Panic } from './panics.ts';

const NODE_LOG = /^(n\d+)\.log$/;
const TAIL_LINES = 5;
const MAX_LINE_LENGTH = 300;

/** Returns the first panic of each node. `diskErrors` lists the nodes into which a disk error was injected. */
export async function findPanics(
  directory: string,
  patterns: readonly RegExp[],
  diskErrors: readonly NodeName[],
): Promise<Panic[]> {
  if (patterns.length === 0) return [];
  const panics = await Promise.all(
    (await nodeLogs(directory)).map(([node, file]) =>
      findPanic(node, redactedLines(file), patterns, diskErrors.includes(node)),
    ),
  );
  return panics.filter((panic) => panic !== undefined);
}

/** Returns the last lines of each node's log. */
export async function logTails(directory: string): Promise<Record<NodeName, string[]>> {
  const tails = (await nodeLogs(directory)).map(([node, file]) => {
    const lines = lastLines(file).filter((line) => line !== '');
    return [node, lines.slice(-TAIL_LINES).map((line) => redact(line).slice(0, MAX_LINE_LENGTH))];
  });
  return Object.fromEntries(tails) as Record<NodeName, string[]>;
}

/** Rewrites the logs in which a server or a client program has printed a secret. */
export async function redactLogs(directory: string): Promise<void> {
  for (const name of await listLogs(directory)) {
    const file = join(directory, name);
    if (await hasSecret(file)) await writeAtomically(file, redactedLines(file, '\n'));
  }
}

async function hasSecret(file: string): Promise<boolean> {
  for await (const line of readLines(file)) if (redact(line) !== line) return true;
  return false;
}

async function* redactedLines(file: string, ending = ''): AsyncGenerator<string> {
  for await (const line of readLines(file)) yield redact(line) + ending;
}

async function* readLines(file: string): AsyncGenerator<string> {
  const input = createReadStream(file);
  try {
    yield* createInterface({ input, crlfDelay: Infinity });
  } finally {
    input.destroy();
  }
}

async function nodeLogs(directory: string): Promise<(readonly [NodeName, string])[]> {
  return (await listLogs(directory)).flatMap((name) => {
    const node = NODE_LOG.exec(name)?.[1];
    return node === undefined ? [] : [[node, join(directory, name)] as const];
  });
}

async function listLogs(directory: string): Promise<string[]> {
  const names = await readdir(directory).catch(() => []);
  return names.filter((name) => name.endsWith('.log')).toSorted();
}
