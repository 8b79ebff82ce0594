/** Tests events embedded in other text, such as logs, emails, issues and web pages. */
import { describe, expect, test } from 'vitest';
import { type EventTuple, events, checkText, testFormats, operations } from './external.case.ts';

const json = ([process, type, f, value]: EventTuple): string =>
  JSON.stringify({ process, type, f, value });
const edn = ([process, type, f, value]: EventTuple): string =>
  `{:process ${process}, :type :${type}, :f :${f}, :value ${value ?? 'nil'}}`;
const encoded = ([process, type, f, value]: EventTuple): string =>
  `${process}\t:${type}\t:${f}\t${value ?? 'nil'}`;
const lines = (read: number, line: (event: EventTuple, i: number) => string): string =>
  events(read).map(line).join('\n');

describe('JSON', () => {
  testFormats({
    'after dates and between other lines': (read) =>
      `2026-03-14 09:00:00 INFO starting {n1}\n${lines(read, (e, i) => `2026-03-14 09:00:0${i} INFO history: ${json(e)}\n2026-03-14 09:00:0${i} DEBUG heartbeat {"term":3}`)}`,
    'after container names': (read) => lines(read, (e) => `client-1  | ${json(e)}`),
    'quoted in an email': (read) => `Hello,\n\n${lines(read, (e) => `> ${json(e)}`)}\n\nRegards`,
    'with grep line numbers': (read) => lines(read, (e, i) => `${i + 1}:${json(e)}`),
    'in an issue, over several lines': (read) =>
      `A stale read {see below:\n\n\`\`\`json\n${JSON.stringify(operations(read), null, 2)}\n\`\`\`\n\nWhat now?`,
    'after a truncated event': (read) =>
      `INFO {"process":0,"type":"inv\n${lines(read, (e) => `INFO ${json(e)}`)}`,
    'as messages in a Docker log': (read) =>
      lines(read, (e) => JSON.stringify({ log: `${json(e)}\n`, stream: 'stdout', time: '2026' })),
  });
});

describe('name-value pairs', () => {
  testFormats({
    events: (read) =>
      lines(
        read,
        ([client, type, f, value], i) =>
          `time=2026-03-14T09:00:0${i}Z level=INFO msg=${type} client=${client} op=${f} value=${value ?? '""'}`,
      ),
    'after an unclosed bracket': (read) =>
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

describe('Jepsen output', () => {
  testFormats({
    'history.txt in a mail': (read) => `Look:\n\n${lines(read, (e) => `>> ${encoded(e)}`)}`,
    'history.txt with numbers and a mark': (read) =>
      lines(read, (e, i) => `  ${i + 1}  ${encoded(e)}${i === 5 ? '      <-----' : ''}`),
    'after truncated objects': (read) =>
      `INFO db - {"cluster": {"name": "a"\nINFO db - config {\n${lines(read, (e) => `INFO util - ${encoded(e)}`)}`,
    'in a web page': (read) => `<html><body><pre>${lines(read, edn)}</pre></body></html>`,
    'in Knossos function calls': (read) =>
      `(def h [${lines(read, ([p, type, f, value]) => `(${type}-op ${p} :${f} ${value ?? 'nil'})`)}])`,
  });
});

test('reads a Jepsen log whose values are objects', async () => {
  const map = ([process, type, f, value]: EventTuple): string =>
    `INFO util - ${process}\t:${type}\t:${f}\t${value === null ? 'nil' : `{"a" ${value}}`}`;
  expect(await checkText(lines(1, map))).toMatch(/^false\n.*returned \[\["a" 1\]\]/);
  expect(await checkText(lines(2, map))).toMatch(/^true/);
});

test('rejects text that contains no events', async () => {
  const output = await checkText('2026-03-14 09:00:00 INFO a leader was elected {"term":3}\n');
  expect(output).toContain('rejected: history, line 1: no events were found');
});
