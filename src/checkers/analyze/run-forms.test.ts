/** A run has one verdict, whichever of its files is checked and in whichever order its concurrent final reads begin. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { type Random, random } from '../../base/random.ts';
import { findJepsenRun } from '../../history/jepsen-run.ts';
import { type CheckFlags, toCheckJob } from '../../report/check-flags.ts';
import type { Verdict } from '../verdict.ts';
import { checkJob } from './check-job.ts';
import { dir } from './external.case.ts';

type Workload = 'broadcast' | 'g-set' | 'g-counter' | 'queue';

interface Event {
  readonly ms: number;
  readonly process: number | ':nemesis';
  readonly type: 'invoke' | 'ok' | 'info';
  readonly f: string;
  readonly value: string;
  readonly isFinal?: boolean;
}

interface Run {
  readonly workload: Workload;
  readonly load: readonly Event[];
  /** The final read of each client, as its result. */
  readonly finals: readonly string[];
  /** The elements that a queue still delivers before it is empty. */
  readonly remaining: readonly number[];
  readonly isValid: boolean;
}

const CLIENTS = [0, 1, 2];
const UPDATES = { broadcast: 'broadcast', 'g-set': 'add', 'g-counter': 'add', queue: 'enqueue' };

function formatState(workload: Workload, elements: readonly number[]): string {
  if (workload === 'queue') return String(elements[0] ?? 'nil');
  return workload === 'g-counter'
    ? String(elements.reduce((a, b) => a + b, 0))
    : `[${elements.join(' ')}]`;
}

/** Simulates replicas that apply each update after their own lag. In a faulty run, some or all of them never apply one. */
function generateRun(r: Random, workload: Workload): Run {
  const isQueue = workload === 'queue';
  const isValid = r.chance(1, 2);
  const count = r.between(3, 12);
  const dropped = isValid ? undefined : r.between(1, count);
  const victims = isQueue || r.chance(1, 2) ? CLIENTS : [r.pick(CLIENTS)];
  const lagMs = r.pick([0, 300, 5000]);
  const addedMs = new Map<number, number>();
  const load: Event[] = [];
  let ms = 0;
  const state = (client: number, atMs: number): number[] =>
    [...addedMs.keys()].filter(
      (n) =>
        (addedMs.get(n) as number) + lagMs <= atMs && !(n === dropped && victims.includes(client)),
    );
  const run = (process: number, f: string, value: string, result = value): void => {
    load.push({ ms: ms++, process, type: 'invoke', f, value });
    load.push({ ms: ms++, process, type: 'ok', f, value: result });
    ms += r.below(400);
  };
  const fault = (f: string): void => {
    const event = { ms: ms++, process: ':nemesis', type: 'info', f, value: 'nil' } as const;
    load.push(event, event);
  };
  const hasFault = r.chance(1, 3);
  if (hasFault) fault('start-partition');
  for (let n = 1; n <= count; n++) {
    addedMs.set(n, ms);
    run(r.pick(CLIENTS), UPDATES[workload], String(n));
    for (let reads = r.below(3); reads > 0; reads--) {
      const client = r.pick(CLIENTS);
      const elements = state(client, ms);
      run(client, isQueue ? 'dequeue' : 'read', 'nil', formatState(workload, elements));
      if (isQueue) addedMs.delete(elements[0] ?? 0);
    }
  }
  if (hasFault) fault('stop-partition');
  const finals = CLIENTS.map((client) =>
    formatState(workload, isQueue ? [] : state(client, Infinity)),
  );
  return { workload, load, finals, remaining: isQueue ? state(0, Infinity) : [], isValid };
}

/** Appends the final reads, which begin ten seconds later in one random order and complete in another. */
function listEvents({ workload, load, finals, remaining }: Run, r: Random): Event[] {
  let ms = (load.at(-1)?.ms ?? 0) + 10_000;
  const f = workload === 'queue' ? 'dequeue' : 'read';
  // Maelstrom does not mark the final reads of a g-set.
  const isFinal = workload !== 'g-set';
  const event = (process: number, type: Event['type'], value: string): Event => ({
    ms: ms++,
    process,
    type,
    f,
    value,
    isFinal,
  });
  return [
    ...load,
    ...remaining.flatMap((n) => [event(0, 'invoke', 'nil'), event(0, 'ok', String(n))]),
    ...r.shuffle(CLIENTS).map((client) => event(client, 'invoke', 'nil')),
    ...r.shuffle(CLIENTS).map((client) => event(client, 'ok', finals[client] as string)),
  ];
}

function formatForms(workload: Workload, events: readonly Event[]): Record<string, string> {
  const text = ({ process, type, f, value }: Event): string =>
    `${process}\t:${type}\t:${f}\t${value}\n`;
  const prefix = (ms: number): string =>
    `${new Date(1.7e12 + ms).toISOString().replace('T', ' ').replace('.', ',').replace('Z', '{GMT}')}\tINFO\t[main]`;
  const edn = ({ ms, process, type, f, value, isFinal }: Event, index: number): string =>
    `{:index ${index}, :time ${ms * 1e6}, :type :${type}, :process ${process}, :f :${f}, :value ${value}${isFinal ? ', :final? true' : ''}}\n`;
  const command = `${prefix(0)} jepsen.core: Command line:\nlein run test -w ${workload} --bin node\n`;
  return {
    'history.edn': events.map(edn).join(''),
    'history.txt': events.map(text).join(''),
    'jepsen.log':
      command + events.map((each) => `${prefix(each.ms)} jepsen.util: ${text(each)}`).join(''),
  };
}

test('the options of a run are found in a log of JSON entries', async () => {
  const store = mkdtempSync(join(dir, 'json-'));
  const messages = [
    'Command line:\nlein run test -w append --logging-json',
    'Running test:\n{:nodes ["n1"]\n :expected-consistency-model :read-committed}\n',
  ];
  const entries = messages.map((message) =>
    JSON.stringify({ message, logger_name: 'jepsen.core' }),
  );
  writeFileSync(join(store, 'jepsen.log'), entries.join('\n'));
  expect(await findJepsenRun(join(store, 'history.edn'))).toMatchObject({
    workload: 'append',
    consistencyModels: ['read-committed'],
  });
});

async function check(path: string, flags: Partial<CheckFlags>): Promise<Verdict> {
  const options = toCheckJob({ algorithm: 'auto', ...flags });
  return (await checkJob({ ...options, path, jepsenRun: await findJepsenRun(path) })).verdict;
}

/** Returns the verdict of each form, which must be right, or unknown with advice that makes it right. */
async function checkForms(run: Run, r: Random, isAlone: boolean): Promise<Verdict['valid'][]> {
  const forms = Object.entries(formatForms(run.workload, listEvents(run, r)));
  const store = mkdtempSync(join(dir, 'store-'));
  for (const [name, text] of forms)
    writeFileSync(join(store, isAlone ? `copy-${name}` : name), text);
  // Only the user can say that a queue is not meant to be linearizable.
  const flags = run.workload === 'queue' ? { checker: ['total-queue'] } : {};
  const verdicts: Verdict['valid'][] = [];
  for (const [name, text] of forms) {
    const path = join(store, isAlone ? `copy-${name}` : name);
    let verdict = await check(path, flags);
    verdicts.push(verdict.valid);
    if (verdict.valid === 'unknown') {
      const { why } = verdict;
      expect(why, text).toMatch(/--assume final-reads=yes|--checker set-full/);
      const checker = why.includes('--checker set-full') && { checker: ['set-full'] };
      const assume = why.includes('--assume final-reads=yes') && { assume: ['final-reads=yes'] };
      verdict = await check(path, { ...flags, ...checker, ...assume });
    }
    expect(verdict.valid, text).toBe(run.isValid);
  }
  return verdicts;
}

describe.each<Workload>(['broadcast', 'g-set', 'g-counter', 'queue'])(
  'a generated %s',
  (workload) => {
    test.each([
      ['in its directory', false],
      ['without the other files', true],
    ])('has the same verdict in each form and order, %s', async (name, isAlone) => {
      const r = random(`${workload} ${name}`);
      const seen = new Set<Verdict['valid']>();
      for (let i = 0; i < cases(150, 25); i++) {
        const run = generateRun(r, workload);
        const verdicts = await checkForms(run, r, isAlone);
        expect(await checkForms(run, r, isAlone)).toEqual(verdicts);
        if (workload !== 'g-set') expect(verdicts[0]).toBe(run.isValid);
        for (const verdict of verdicts) seen.add(verdict);
      }
      expect(seen).toEqual(new Set([true, false, 'unknown']));
    });
  },
);
