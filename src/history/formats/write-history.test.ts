import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import type { History } from '../event.ts';
import type { ReadHistory } from '../history-parser.ts';
import { splitKeys } from '../independent.ts';
import { parseHistory, readHistory } from '../read.ts';
import { FORMATS, type OutputFormat, serializeHistory } from './write-history.ts';

const defaultCorpus = fileURLToPath(new URL('../../../../shared/corpus/checkers', import.meta.url));
const corpus = process.env['HERMES_CORPUS'] ?? defaultCorpus;
const manifest = join(corpus, 'manifest.json');
const entries = (): { file: string; events: number }[] =>
  JSON.parse(readFileSync(manifest, 'utf8')) as { file: string; events: number }[];

const JSONL = `{"hermes":1,"model":"cas-register"}
{"index":0,"process":0,"type":"invoke","f":"write","key":1,"value":"a \\"b\\" [","time":1}
{"index":1,"process":"c","type":"invoke","f":"cas","key":"k","value":[null,-2.5],"time":2}
{"index":3,"process":0,"type":"ok","f":"write","key":1,"value":"a \\"b\\" [","time":3,"result":7,"node":"n 1","final":true}
{"index":4,"process":"c","type":"fail","f":"cas","key":"k","value":[null,-2.5],"time":4,"error":"no match","observed":3}
`;
const TXN = `{"hermes":1}
{"index":0,"process":0,"type":"invoke","f":"txn","value":[["append",5,1],["r",6,null]],"time":1}
{"index":1,"process":0,"type":"info","f":"txn","value":[["append",5,1],["r",6,null]],"time":2}
`;

const again = (history: History, format: OutputFormat): History =>
  splitKeys(parseHistory([...serializeHistory(history, format)].join('')).history, 'auto').history;

test.each(FORMATS)('%s: round-trips a history', (format) => {
  for (const text of [JSONL, TXN]) {
    const { history } = parseHistory(text);
    expect(again(history, format).events).toEqual(history.events);
  }
});

const FAULTS = `{"hermes":1}
{"index":0,"process":"nemesis","type":"info","f":"start kill","value":{"id":1,"nodes":["n1"],"links":[["n1","n2"]],"params":{"delayMs":9}},"time":1}
{"index":1,"process":0,"type":"invoke","f":"read","value":null,"time":2}
{"index":2,"process":"nemesis","type":"info","f":"stop kill","value":{"id":1,"nodes":["n1"],"links":[],"params":{},"counters":{"killed":1},"bitten":true},"time":3}
{"index":3,"process":"final","type":"ok","f":"peek","key":1,"node":"n1","value":5,"time":4}
`;

test.each(FORMATS)('%s preserves faults and their positions', (format) => {
  const { history } = parseHistory(FAULTS);
  const { events, nemesis, final } = again(history, format);
  expect(nemesis).toEqual(history.nemesis);
  expect(events).toEqual(history.events);
  if (format === 'jsonl') expect(final).toEqual(history.final);
});

test('matches the formats that the other tools expect', () => {
  const { history } = parseHistory(TXN);
  expect([...serializeHistory(history, 'edn')][0]).toBe(
    '{:process 0, :type :invoke, :f :txn, :value [[:append 5 1] [:r 6 nil]], :time 1, :index 0}\n',
  );
  expect(JSON.parse([...serializeHistory(history, 'elle')].join(''))).toHaveLength(2);
  expect([...serializeHistory({ ...history, events: [] }, 'elle')].join('')).toBe('[]\n');
});

test('writes single-key operations of a transactional history as transactions', () => {
  const { history } = parseHistory(`{"hermes":1,"model":"list-append"}
{"index":0,"process":0,"type":"invoke","f":"append","key":5,"value":1,"time":1}
{"index":1,"process":0,"type":"ok","f":"append","key":5,"value":1,"time":2,"result":1}
{"index":2,"process":0,"type":"invoke","f":"read","key":5,"value":null,"time":3}
{"index":3,"process":0,"type":"ok","f":"read","key":5,"value":[1],"time":4}
`);
  const values = [...serializeHistory(history, 'edn')].map(
    (line) => /:value \[.*?\]\]+/.exec(line)?.[0],
  );
  expect(values).toEqual([
    ':value [[:append 5 1]]',
    ':value [[:append 5 1]]',
    ':value [[:r 5 nil]]',
    ':value [[:r 5 [1]]]',
  ]);
  expect([...serializeHistory(history, 'jsonl')].join('')).toContain('"f":"append"');
  const { events } = again(history, 'elle');
  expect(events.map(({ f }) => f)).toEqual(['txn', 'txn', 'txn', 'txn']);
});

describe.skipIf(!existsSync(manifest))(`history corpus (skipped if ${corpus} is missing)`, () => {
  test('round-trips every history through all formats', async () => {
    let seen = 0;
    for (const { file, events } of entries().filter((entry) => entry.events <= 400)) {
      const read = await readHistory(join(corpus, file)).catch((error: unknown) => error);
      // One public history has two open operations in one process and is rejected.
      if (read instanceof UserError) continue;
      const { history } = splitKeys((read as ReadHistory).history, 'auto');
      expect(history.events.length + history.nemesis.length).toBe(events);
      const through = FORMATS.reduce(again, history);
      expect(through.events).toEqual(history.events);
      seen++;
    }
    expect(seen).toBeGreaterThan(150);
  });
});

test.each(['edn', 'elle'] as const)(
  '%s gives every event an index of its own, also the header',
  (format) => {
    const text = [...serializeHistory(parseHistory(FAULTS).history, format, true)].join('');
    const indices = text
      .trim()
      .replace(/^\[\n|\n\]$/g, '')
      .split('\n')
      .map((line) => /index\W+(\d+)/.exec(line)?.[1]);
    expect(indices).toEqual(['0', '1', '2', '3', '4']);
  },
);

test('the overlapping operations of a numbered client get numbered processes', () => {
  const reads = [0, '0/2', 1].map((process) =>
    JSON.stringify({
      process,
      type: 'invoke',
      f: 'read',
      value: null,
      tiedClient: process === 1 ? 1 : 0,
    }),
  );
  const { history } = parseHistory(['{"hermes":1}', ...reads, ''].join('\n'));
  expect(again(history, 'edn').events.map(({ process }) => process)).toEqual([0, 2, 1]);
});
