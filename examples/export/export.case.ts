/** Runs the commands of the manual's section on exports against real replicas. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished } from 'vitest';
import { latin1Bytes } from '../../src/base/encodings.ts';
import { encodeRequest, type Reply } from '../../src/cluster/wire/resp.ts';
import {
  Connection,
  type TestCluster,
  type TestReplica,
  waitUntilServing,
} from '../../src/kv/server/replicas.case.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const PAGE = readFileSync(join(ROOT, 'docs/store/replica.md'), 'utf8');

export const EXPORT = /^npx node examples\/export\/.*$/m;
export const LOAD = /^redis-cli .*--pipe.*$/m;
export const PROBE = /^redis-cli -e .*$/m;

/** Runs a command of the manual with another port and file. It rejects unless the exit code is 0. */
export async function runDocumented(line: RegExp, node: TestReplica, file = ''): Promise<string> {
  const command = (line.exec(PAGE) ?? expect.fail(`The manual lacks ${line}`))[0]
    .replace('npx node', process.execPath)
    .replace('7401', String(node.port))
    .replace('keys.resp', file);
  return (await promisify(execFile)('sh', ['-c', command], { cwd: ROOT })).stdout;
}

/** Returns the path of a file in a directory that is removed after the test. */
export function createFilePath(): string {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-export-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return join(dir, 'keys.resp');
}

export async function stopAll(nodes: readonly TestReplica[]): Promise<void> {
  for (const node of nodes) node.kill('SIGKILL');
  await Promise.all(nodes.map((node) => node.exited()));
}

/** Restarts all replicas as a new, empty cluster. */
export async function reset({ nodes }: TestCluster): Promise<void> {
  await stopAll(nodes);
  for (const { data } of nodes) rmSync(data, { recursive: true });
  await Promise.all(nodes.map((node) => node.restart(['--bootstrap', '--cluster', 'second'])));
  await Promise.all(nodes.map(waitUntilServing));
}

/** Pipelines commands whose arguments are Latin-1 strings, and checks that none fails. */
export async function execute(
  node: TestReplica,
  commands: readonly (readonly string[])[],
): Promise<Reply[]> {
  await using client = await Connection.open(node.port);
  const replies = await Promise.all(
    commands.map((args) => client.raw(encodeRequest(args.map(latin1Bytes)))),
  );
  expect(replies.find(({ type }) => type === 'error')).toBeUndefined();
  return replies;
}

export function range<T>(length: number, create: (index: number) => T): T[] {
  return Array.from({ length }, (_, i) => create(i));
}
