/** Checks that synonyms, tuples and splitting a history into files never change its verdict. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import type { Value } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import { checkJob } from './check-job.ts';
import { dir, rows } from './external.case.ts';

/** An operation with its argument and the value of its completion. */
type Step = readonly [f: string, argument: Value, result: Value];

/** Creates one object, whose steps are an update with a unique number and a read. */
type CreateObject = () => { update: (n: number) => Step; read: () => Step };

const OBJECTS: Readonly<Record<string, CreateObject>> = {
  register() {
    let value: Value = null;
    return { update: (n) => ['write', (value = n), n], read: () => ['read', null, value] };
  },
  counter() {
    let sum = 0;
    const update = (n: number): Step => {
      sum += n;
      return ['add', n, n];
    };
    return { update, read: () => ['read', null, sum] };
  },
  set() {
    const elements: number[] = [];
    const update = (n: number): Step => {
      elements.push(n);
      return ['add', n, n];
    };
    return { update, read: () => ['read', null, [...elements]] };
  },
  queue() {
    const elements: number[] = [];
    const update = (n: number): Step => {
      elements.push(n);
      return ['enqueue', n, n];
    };
    return { update, read: () => ['dequeue', null, elements.shift() ?? null] };
  },
};

const SYNONYMS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  register: { write: 'set', read: 'load' },
  counter: { add: 'increment', read: 'get' },
  set: { add: 'Add', read: 'fetch' },
  queue: { enqueue: 'offer', dequeue: 'poll' },
};

interface Event {
  readonly process: number;
  readonly type: string;
  readonly f: string;
  readonly key?: string | undefined;
  readonly value: Value;
  readonly time: number;
}

/** Three clients run overlapping operations on two keys. A few updates are lost, and a few reads are stale. */
function generateHistory(r: Random, create: CreateObject): Event[] {
  const objects = { x: create(), y: create() };
  const firstReads = { x: create().read(), y: create().read() };
  const marksFinal = r.below(2) === 0;
  const events = Array.from({ length: 14 }, (_, i) => {
    const key = i % 2 === 0 ? 'x' : 'y';
    const isLast = i >= 12;
    const isFaulty = r.below(10) === 0;
    const [f, argument, result] =
      i < 2 || (!isLast && r.below(2) === 0)
        ? (isFaulty ? create() : objects[key]).update(i + 1)
        : isFaulty
          ? firstReads[key]
          : objects[key].read();
    const common = { process: i % 3, f, key, ...(isLast && marksFinal && { final: true }) };
    const start = 100 * i + (isLast ? 1000 : 1);
    return [
      { ...common, type: 'invoke', value: argument, time: start },
      { ...common, type: 'ok', value: result, time: start + r.pick([50, 150, 250]) },
    ];
  });
  return events.flat().sort((a, b) => a.time - b.time);
}

async function check(...files: readonly (readonly Event[])[]): Promise<unknown> {
  const paths = files.map((events, i) => {
    const path = join(dir, `equivalent-${i}.jsonl`);
    writeFileSync(path, rows(events));
    return path;
  });
  const parts = paths.length > 1 ? paths : undefined;
  const job = { path: paths[0] as string, parts, request: {}, verdictOnly: true };
  return (await checkJob(job)).verdict.valid;
}

test.each(Object.entries(OBJECTS))('a %s has one verdict in every form', async (name, create) => {
  const withSynonyms = (events: readonly Event[]): Event[] =>
    events.map((event) => ({ ...event, f: SYNONYMS[name]?.[event.f] as string }));
  const withTuples = (events: readonly Event[]): Event[] =>
    events.map((event) => ({ ...event, key: undefined, value: [event.key ?? null, event.value] }));
  const split = (events: readonly Event[]): Event[][] =>
    [...Map.groupBy(events, ({ process }) => process).values()].map((ofClient) =>
      ofClient.map((event) => ({ ...event, process: 0 })),
    );
  const verdicts = new Set<unknown>();
  for (let i = 0; i < cases(100, 25); i++) {
    const events = generateHistory(random(`equivalence/${name}/${i}`), create);
    const verdict = await check(events);
    verdicts.add(verdict);
    expect(
      {
        synonyms: await check(withSynonyms(events)),
        tuples: await check(withTuples(events)),
        files: await check(...split(events)),
        all: await check(...split(withTuples(withSynonyms(events)))),
      },
      rows(events),
    ).toEqual({ synonyms: verdict, tuples: verdict, files: verdict, all: verdict });
  }
  expect([...verdicts]).toEqual(expect.arrayContaining([true, false]));
});
