/** Helpers that check a string as if it were a history file from an external tool. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import { parseColumnMap } from '../../history/import/rows/fields.ts';
import type { CheckJob } from './check-types.ts';
import { checkJob } from './check-job.ts';

/** A temporary directory for the test files. It outlives each of them, because those that share a process load this once. */
export const dir = mkdtempSync(join(process.env['HERMES_TEST_SCRATCH'] ?? tmpdir(), 'external-'));

type CheckTextOptions = Omit<Partial<CheckJob>, 'map'> & { readonly map?: string };

/** Returns the verdict with its explanation and notes, or the error message if the file is rejected. */
export async function checkText(
  text: string | Buffer,
  requested: CheckTextOptions = {},
  name = 'history',
): Promise<string> {
  const path = join(dir, name);
  writeFileSync(path, text);
  const { map, ...rest } = requested;
  const job = {
    path,
    request: {},
    ...rest,
    ...(map !== undefined && { map: parseColumnMap(map) }),
  };
  try {
    const { verdict, notes } = await checkJob(job);
    const why =
      verdict.valid === false
        ? verdict.anomalies.map((anomaly) => `${anomaly.type} ${anomaly.why}`)
        : verdict.valid === true
          ? []
          : [verdict.why];
    return [`${verdict.valid}`, ...why, ...notes].join('\n');
  } catch (error) {
    if (error instanceof UserError) return `rejected: ${error.message}`;
    throw error;
  }
}

/** An event as a tuple of process, type, operation and value. */
export type EventTuple = readonly [number, string, string, number | null];

/** Returns a history in which process 0 writes 1 and then 2, and process 1 then reads `read`. */
export function events(read: number): readonly EventTuple[] {
  return [
    [0, 'invoke', 'write', 1],
    [0, 'ok', 'write', 1],
    [0, 'invoke', 'write', 2],
    [0, 'ok', 'write', 2],
    [1, 'invoke', 'read', null],
    [1, 'ok', 'read', read],
  ];
}

/** An operation with its invocation and completion in one record. */
export interface OperationRecord {
  readonly client: number;
  readonly op: string;
  readonly value: number;
  readonly start: number;
  readonly end: number;
}

export function operations(read: number): readonly OperationRecord[] {
  return [
    { client: 0, op: 'write', value: 1, start: 1, end: 2 },
    { client: 0, op: 'write', value: 2, start: 3, end: 4 },
    { client: 1, op: 'read', value: read, start: 5, end: 6 },
  ];
}

/** Formats the objects as JSON Lines. */
export function rows(all: readonly object[]): string {
  return all.map((one) => JSON.stringify(one)).join('\n');
}

/** Asserts for each format that the history is invalid if the read returns 1 and valid if it returns 2. */
export function testFormats(forms: Readonly<Record<string, (read: number) => string>>): void {
  test.each(Object.entries(forms))('%s', async (_, form) => {
    expect(await checkText(form(1))).toMatch(/^false\n.*returned "?1"?\b/);
    expect(await checkText(form(2))).toMatch(/^true/);
  });
}

/** Formats sequential operations, each given as `input -> output`, as Go prints Porcupine's. */
export function go(...calls: readonly string[]): string {
  return calls
    .map((call, i) => {
      const [input, output = ''] = call.split(' -> ');
      return `{ClientId:${i % 3} Input:{${input}} Call:${10 * i + 1} Output:{${output}} Return:${10 * i + 5}}\n`;
    })
    .join('');
}

/** Formats sequential operations as a table with the given columns. */
export function csv(columns: string, ...lines: readonly string[]): string {
  const timed = lines.map((line, i) => `${i % 3},${line},${10 * i + 1},${10 * i + 5}`);
  return [`client,${columns},start,end`, ...timed].join('\n');
}

/** Formats sequential operations, each given as `process f argument -> result`, as EDN. */
export function edn(...calls: readonly string[]): string {
  return calls
    .map((call) => {
      const [, process, f, argument, result = argument] =
        /^(\d) (\S+) (.*?)(?: -> (.*))?$/.exec(call) ?? [];
      return `{:process ${process} :type :invoke :f :${f} :value ${argument}}\n{:process ${process} :type :ok :f :${f} :value ${result}}\n`;
    })
    .join('');
}
