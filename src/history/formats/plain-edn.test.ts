/** Whatever the shortcut accepts, it must read exactly as the full parser does. */
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { type Random, random } from '../../base/random.ts';
import { normalizeHistory } from '../../checkers/analyze/import/normalize-history.ts';
import { parseHistory } from '../read.ts';
import { ednRecord } from '../import/readers/edn-events.ts';
import { parseFormAt } from './edn.ts';
import { PlainEdn } from './plain-edn.ts';

const ATOMS = [
  '0',
  '7',
  '10',
  '9',
  '007',
  '999999999',
  '4294967297',
  '-3',
  '1.5',
  '2N',
  '1/2',
  '1234567890123456789',
  'nil',
  'nils',
  'true',
  ':a',
  ':ab',
  ':read',
  ':reader',
  '::a',
  ':é',
  ':è',
  'a.b/c',
  '\\a',
  '""',
  '"x y"',
  '"é😀"',
  '"a\\"b"',
  '"]"',
  '"longer than 13 characters"',
];
const NOISE = [']', '}', '(', '#_', '#inst ', '^', "'", ';', '\t', '\r', '\0', '"', '#'];

function form(r: Random, depth: number): string {
  if (depth === 0 || r.below(2) === 0) return r.below(60) === 0 ? r.pick(NOISE) : r.pick(ATOMS);
  const [open, close] = r.pick([
    ['[', ']'],
    ['[', ']'],
    ['{', '}'],
    ['#{', '}'],
  ] as const);
  const items = Array.from({ length: r.pick([0, 2, 2, 3, 4, 6]) }, () => form(r, depth - 1));
  return `${open}${items.join(r.pick([' ', ', ', '\n']))}${close}`;
}

function event(r: Random): string {
  const names = r
    .shuffle([
      'type',
      'f',
      'value',
      'time',
      'index',
      'error',
      'key',
      'result',
      'final?',
      'processes',
      'proXess',
      'é',
    ])
    .slice(r.below(9));
  const fields = [
    `:process ${r.pick(['1', '22', ':nemesis'])}`,
    ...names.map(
      (name) =>
        `:${name}${r.pick([' ', ' ', ' ', '  ', '\n'])}${form(r, name === 'value' || name === 'error' ? 2 : 0)}`,
    ),
  ];
  const text = `${r.pick(['', '', '#jepsen.history.Op'])}{${r.shuffle(fields).join(r.pick([', ', ', ', ' ', ',\n']))}}`;
  return r.below(20) === 0 ? text.slice(0, r.below(text.length)) : text;
}

test('reads random events like the full parser, or declines them', () => {
  const plain = new PlainEdn();
  let accepted = 0;
  for (let i = 0; i < cases(200); i++) {
    const r = random(`plain-edn/${i}`);
    const events = Array.from({ length: 20 }, () => `${event(r)}\n`);
    const text = events.join('');
    plain.load(text);
    let from = 0;
    for (const { length } of events) {
      const record = plain.read(from);
      if (record !== undefined) {
        const full = parseFormAt(text, from);
        expect([record, plain.at], text.slice(from)).toEqual([
          full && ednRecord(full.form),
          full?.end,
        ]);
        accepted++;
      }
      from += length;
    }
  }
  expect(accepted).toBeGreaterThan(cases(200) * 4);
});

const REGULAR_VALUES = ['nil', '1', '2', '[1 2]', '{:from 1, :to 2}', '[[:r 1 nil]]', '"a\nb"'];
const RARE_FIELDS = [
  ':f :READ',
  ':f :drain',
  ':f :dequeue',
  ':f nil',
  ':f ""',
  ':process 70000',
  ':process -1',
  ':type :info',
  ':type :fail',
  ':type :ok',
  ':type :invoke',
  ':type :log',
  ':key 1',
  ':index 3',
  ':index nil',
  ':index 1.5',
  ':time 2',
  ':time "9"',
  ':time 1e300',
  ':value 3',
  ':value "1"',
  ':value [:2 1]',
  ':key [1]',
  ':key nil',
  ':result 4',
  ':result "2"',
  ':value 1e300',
  ':value [[:read 1 nil]]',
  ':error :timeout',
  '\n:node "n1"',
];

/** Generates the fields of a history in which few events need normalization or are malformed. */
function nearlyRegularHistory(r: Random): string[][] {
  const open = new Map<number, string[]>();
  return Array.from({ length: 30 }, (_, i) => {
    const process = r.below(3);
    const invoked = open.get(process);
    const operation = invoked ?? [
      `:f :${r.pick(['read', 'write', 'cas', 'txn', 'drain'])}`,
      `:value ${r.pick(REGULAR_VALUES)}`,
      ...(r.below(4) === 0 ? [`:key ${r.below(2)}`] : []),
    ];
    if (!open.delete(process)) open.set(process, operation);
    return [
      `:process ${process}`,
      `:type ${invoked === undefined ? ':invoke' : ':ok'}`,
      ...operation,
      ...(r.below(4) === 0 ? [] : [`:index ${2 * i}`, `:time ${10 * i}`]),
      ...(r.below(15) === 0 ? [r.pick(RARE_FIELDS)] : []),
    ];
  });
}

test('yields the same history or error as the full parser and the normalizer', () => {
  const outcome = (events: string[][], separator: string): unknown => {
    try {
      const read = parseHistory(
        events.map((each) => `{${each.join(separator)}}\n`).join(''),
        'h.edn',
      );
      // The copy of the events has no survey from the parser.
      const history = { ...read.history, events: [...read.history.events] };
      return [read, normalizeHistory(separator === ' ' ? read : { ...read, history })];
    } catch (error) {
      return (error as Error).message;
    }
  };
  let accepted = 0;
  for (let i = 0; i < cases(250); i++) {
    const events = nearlyRegularHistory(random(`regular-events/${i}`));
    // The shortcut declines every event that contains a tab.
    const expected = outcome(events, '\t');
    expect(outcome(events, ' '), `seed ${i}`).toEqual(expected);
    if (typeof expected !== 'string') accepted++;
  }
  expect(accepted).toBeGreaterThan(cases(250) / 5);
});

test('sorts sets of any size and order, and keeps strings with equal hashes distinct', () => {
  const plain = new PlainEdn();
  for (let i = 0; i < cases(40); i++) {
    const r = random(`plain-sets/${i}`);
    const spread = r.pick([1, 5, 1000]);
    const numbers = Array.from({ length: r.below(300) }, (_, at) => at + r.below(spread) - 3.5);
    const strings = Array.from({ length: 6 }, () =>
      r.pick(['Aa', 'BB', 'é', 'è']).repeat(r.pick([1, 9])),
    );
    const shown = strings.filter((text) => i % 2 === 0 || text < 'z');
    plain.load(
      `{:process 0, :value [#{${numbers.join(' ')}} ${shown.map((text) => `"${text}"`).join(' ')}]}`,
    );
    expect(plain.read(0)?.['value']).toEqual([numbers.toSorted((a, b) => a - b), ...shown]);
  }
});

test('reads lists of every length that has a literal, and longer ones', () => {
  const plain = new PlainEdn();
  for (let length = 0; length < 40; length++) {
    const list = Array.from({ length }, (_, i) => (i % 3 === 2 ? null : i));
    plain.loadAscii(Buffer.from(`{:process 0, :value [${list.map((x) => x ?? 'nil').join(' ')}]}`));
    expect(plain.read(0)?.['value']).toStrictEqual(list);
  }
});

test('keeps events and line numbers across ASCII and other chunks', () => {
  const r = random('plain-chunks');
  const values = Array.from({ length: 6000 }, (_, i) => (i % 2500 === 2499 ? `é${i}` : `a\n${i}`));
  const text = values
    .flatMap((value) => [
      `{:process 0, :type :invoke,${r.pick([' ', '\n'])}:f :write, :value "${value}"}\n`,
      r.below(1000) === 0 ? '{:process :nemesis, :type :info, :f :start}\n' : '',
      `{:process 0, :type :ok, :f :write, :value "${value}"}${r.pick(['\n', '\n\n', '\n '])}`,
    ])
    .join('');
  const { events } = parseHistory(text, 'h.edn').history;
  expect(events.map(({ value }) => value)).toEqual(values.flatMap((value) => [value, value]));
  expect(() => parseHistory(`${text}{:process 0, :type :ok, :f :write}\n`, 'h.edn')).toThrow(
    `line ${text.split('\n').length}:`,
  );
});
