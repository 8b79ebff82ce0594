/** Events in the middle of other text: logs, mails, issues, pages. */
import { describe, expect, test } from 'vitest';
import { type Told, events, judged, judgesBoth, operations } from './brought.case.ts';

const json = ([process, type, f, value]: Told): string =>
  JSON.stringify({ process, type, f, value });
const edn = ([process, type, f, value]: Told): string =>
  `{:process ${process}, :type :${type}, :f :${f}, :value ${value ?? 'nil'}}`;
const told = ([process, type, f, value]: Told): string =>
  `${process}\t:${type}\t:${f}\t${value ?? 'nil'}`;
const lines = (read: number, line: (event: Told, i: number) => string): string =>
  events(read).map(line).join('\n');

describe('JSON', () => {
  judgesBoth({
    'behind dates and between other lines': (read) =>
      `2026-03-14 09:00:00 INFO starting {n1}\n${lines(read, (e, i) => `2026-03-14 09:00:0${i} INFO history: ${json(e)}\n2026-03-14 09:00:0${i} DEBUG heartbeat {"term":3}`)}`,
    'behind the names of containers': (read) => lines(read, (e) => `client-1  | ${json(e)}`),
    'quoted in a mail': (read) => `Hello,\n\n${lines(read, (e) => `> ${json(e)}`)}\n\nRegards`,
    'with the numbers of grep': (read) => lines(read, (e, i) => `${i + 1}:${json(e)}`),
    'in an issue, over several lines': (read) =>
      `A stale read {see below:\n\n\`\`\`json\n${JSON.stringify(operations(read), null, 2)}\n\`\`\`\n\nWhat now?`,
    'below one that was cut off': (read) =>
      `INFO {"process":0,"type":"inv\n${lines(read, (e) => `INFO ${json(e)}`)}`,
    'as the text in a log of Docker': (read) =>
      lines(read, (e) => JSON.stringify({ log: `${json(e)}\n`, stream: 'stdout', time: '2026' })),
  });
});

describe('pairs of names and values', () => {
  judgesBoth({
    events: (read) =>
      lines(
        read,
        ([client, type, f, value], i) =>
          `time=2026-03-14T09:00:0${i}Z level=INFO msg=${type} client=${client} op=${f} value=${value ?? '""'}`,
      ),
    'behind a bracket that stays open': (read) =>
      `INFO config {\n${lines(read, ([client, type, f, value]) => `INFO client=${client} event=${type} op=${f} value=${value ?? ''}`)}`,
    'operations between other lines': (read) =>
      operations(read)
        .map(
          ({ client, op, value, start, end }) =>
            `level=info term=3 msg="a leader"\nclient=${client} op=${op} value=${value} start=${start} end=${end}`,
        )
        .join('\n'),
  });
});

describe('what Jepsen writes', () => {
  judgesBoth({
    'history.txt in a mail': (read) => `Look:\n\n${lines(read, (e) => `>> ${told(e)}`)}`,
    'history.txt with numbers and a mark': (read) =>
      lines(read, (e, i) => `  ${i + 1}  ${told(e)}${i === 5 ? '      <-----' : ''}`),
    'behind objects that were cut off': (read) =>
      `INFO db - {"cluster": {"name": "a"\nINFO db - config {\n${lines(read, (e) => `INFO util - ${told(e)}`)}`,
    'in a page': (read) => `<html><body><pre>${lines(read, edn)}</pre></body></html>`,
    'in calls of Knossos': (read) =>
      `(def h [${lines(read, ([p, type, f, value]) => `(${type}-op ${p} :${f} ${value ?? 'nil'})`)}])`,
  });
});

test('Jepsen’s log of an object as value', async () => {
  const map = ([process, type, f, value]: Told): string =>
    `INFO util - ${process}\t:${type}\t:${f}\t${value === null ? 'nil' : `{"a" ${value}}`}`;
  expect(await judged(lines(1, map))).toMatch(/^false\n.*returned \[\["a" 1\]\]/);
  expect(await judged(lines(2, map))).toMatch(/^true/);
});

test('a text without any event is refused', async () => {
  const said = await judged('2026-03-14 09:00:00 INFO a leader was elected {"term":3}\n');
  expect(said).toContain('refused: history, line 1: no event is in this text');
});
