/** Guards the paths that users give for outputs, so that a misplaced argument cannot destroy a file. */
import { closeSync, existsSync, openSync, readSync, rmSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { constants, gunzipSync } from 'node:zlib';
import { fileError } from '../base/file-error.ts';
import { shellQuote } from '../base/shell-quote.ts';
import { UserError } from '../base/user-error.ts';
import { findRegularFile, temporaryPath } from './write-atomically.ts';

/** The name of each kind of output, and a pattern for the start of a file of that kind. */
const OUTPUTS = {
  junit: ['a JUnit report', /^(?:<\?xml.*?>\s*)?<testsuites?[\s/>]/],
  html: ['a report of hermes', /^<!doctype html>[^]*<meta name="generator" content="hermes"/],
  playground: ['the playground of hermes', /^<!doctype html>[^]*<title>hermes: watch /],
  markdown: ['a bug report of hermes', /^# `[^]*\n## Versions and settings\n/],
  reference: ['a reference page of hermes', /<!-- written by hermes maelstrom doc -->/],
  svg: ['a diagram of hermes', /^<svg .* aria-labelledby="title summary">/],
  dot: ['a state graph of hermes', /^digraph states \{/],
  trace: ['a trace of hermes', /^\n*\{(?=.*"type":").*"at":\d/],
  // A power loss may leave a part of the lock, or zeros.
  lock: ['the lock of a replica', /^(?:\d+ \w+\n|[\d \0]*)$/],
  jsonl: ['a history that hermes wrote as JSON Lines', /^\{.*(?:"hermes":\d|\}\t\n)/],
  edn: ['a history that hermes wrote as EDN', /^\{:process \S+, :type .*:index \d+\}/],
  elle: ['a history that hermes wrote for Elle', /^\[(?:\]\n$|\n\{(?=.*"process":).*"index":\d)/],
} as const;

export type OutputKind = keyof typeof OUTPUTS;

const START_BYTES = 65_536;

/**
 * Throws a `UserError` unless the path is writable, is none of the `inputs`, and is missing, empty, a stream or a file of
 * this kind. A command calls it before any work. It leaves no files behind, and accepts `undefined`.
 */
export function checkOutput(
  path: string | undefined,
  kind: OutputKind,
  inputs: readonly unknown[] = [],
): void {
  if (path === undefined) return;
  try {
    const file = findRegularFile(path);
    if (file === undefined) return;
    const reason = findConflict(file, kind, inputs);
    if (reason !== undefined)
      throw new UserError(
        `${path} ${reason}, so it is not overwritten.`,
        'Specify another output file.',
      );
    // A trace is appended to, which needs no temporary file.
    if (kind !== 'trace') probeDirectory(path, file);
  } catch (error) {
    throw error instanceof UserError ? error : fileError(path, 'written', error);
  }
}

function findConflict(
  file: string,
  kind: OutputKind,
  inputs: readonly unknown[],
): string | undefined {
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats === undefined) return undefined;
  if (stats.isDirectory()) throw Object.assign(new Error('it is a directory'), { code: 'EISDIR' });
  if (inputs.some((input) => isSameFile(file, input))) return 'is an input of this command';
  const [name, pattern] = OUTPUTS[kind];
  const isReplaceable = stats.isFile() && (stats.size === 0 || pattern.test(readStart(file)));
  return isReplaceable ? undefined : `already exists and is not ${name}`;
}

function isSameFile(file: string, input: unknown): boolean {
  if (typeof input !== 'string' || !existsSync(input)) return false;
  const [a, b] = [file, input].map((path) => statSync(path, { bigint: true }));
  return a?.dev === b?.dev && a?.ino === b?.ino;
}

function readStart(file: string): string {
  const descriptor = openSync(file, 'r');
  const buffer = Buffer.alloc(START_BYTES);
  const start = buffer.subarray(0, readSync(descriptor, buffer));
  closeSync(descriptor);
  const isCompressed = start[0] === 0x1f && start[1] === 0x8b;
  return String(isCompressed ? gunzipSync(start, { finishFlush: constants.Z_SYNC_FLUSH }) : start);
}

function probeDirectory(path: string, file: string): void {
  const directory = dirname(file);
  if (!existsSync(directory))
    throw new UserError(
      `${path} cannot be written: the directory ${resolve(directory)} does not exist.`,
      `Create it first (mkdir -p ${shellQuote(directory)}), or specify another path.`,
    );
  const probe = temporaryPath(file);
  closeSync(openSync(probe, 'wx'));
  rmSync(probe);
}
