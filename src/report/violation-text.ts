/** Formats the violation of a SQL invariant: its rows, the transactions behind it, and a schedule that reproduces it. */
import { plural } from '../base/format.ts';
import { wrap } from '../base/wrap.ts';
import type { Anomaly } from '../checkers/verdict.ts';
import type { ScheduleStep } from '../extensions/sql/run-schedule.ts';
import { isObject } from '../base/json.ts';
import { aligned, COLUMNS } from './text.ts';

type Guard<T> = (x: unknown) => x is T;

const isText = (x: unknown): x is string => typeof x === 'string';
const isRow: Guard<(string | null)[]> = Array.isArray;
const isStep = (x: unknown): x is ScheduleStep =>
  isObject(x) && isListOf(x['statements'], isText) && isText(x['result'] ?? '');

function isListOf<T>(x: unknown, isItem: Guard<T>): x is T[] {
  return Array.isArray(x) && x.every(isItem);
}

const SEPARATOR = ' │ ';

/** Returns no lines for other anomalies, including those of a custom checker that uses the same type. */
export function violationLines({ type, why, detail = {} }: Anomaly): string[] {
  if (type !== 'invariant-violation') return [];
  // A history that is checked again has only the rows, because the search needs the database.
  const { suspects = [], schedulesTried, afterFault } = detail;
  const schedule = isObject(detail['schedule']) ? detail['schedule'] : undefined;
  const { setup = [], steps = [] } = schedule ?? {};
  const found = formatRows(detail);
  if (found.length === 0 || !isListOf(suspects, isObject)) return [];
  if (!isListOf(setup, isText) || !isListOf(steps, isStep)) return [];
  const names = suspects.map(({ name }) => String(name));
  const listed = suspects.map(({ name, key, event, variables }) => [
    `event ${String(event)}`,
    String(name),
    [`key = ${String(key)}`, variables].filter(Boolean).join(', '),
  ]);
  const paragraphs = [
    [why, found],
    listed.length > 0 && [
      schedule ? 'The transactions behind it:' : 'The last transactions before it:',
      aligned(listed, []),
    ],
    schedule === undefined
      ? typeof schedulesTried === 'number' &&
        schedulesTried > 0 && [
          `None of ${plural(schedulesTried, 'interleaving')} of up to three of them reproduced it. An interleaving switches sessions only between statements, so the race may lie inside one statement or routine. It may also need more transactions${afterFault === false ? '' : ', or a fault'}.`,
          [],
        ]
      : [
          'To reproduce it, run the set-up statements without :key in an empty database, and then:',
          [
            ...setup.flatMap((each) => wrap(each, COLUMNS - 4)),
            ...(setup.length > 0 ? [''] : []),
            ...formatSteps(steps, names),
          ],
        ],
    schedule && ['The invariant then returns:', formatRows(schedule)],
  ] as const;
  return paragraphs
    .flatMap((paragraph) => {
      if (!paragraph) return [];
      const [text, block] = paragraph as readonly [string, readonly string[]];
      return [
        '',
        ...wrap(text, COLUMNS - 2).map((line) => `  ${line}`),
        ...block.map((line) => `    ${line}`.trimEnd()),
      ];
    })
    .slice(1);
}

function formatRows({ columns, rows }: Readonly<Record<string, unknown>>): string[] {
  if (!isRow(columns) || !isListOf(rows, isRow)) return [];
  return aligned(
    [columns, ...rows].map((row) =>
      row.map((value) => String(value ?? 'NULL').replaceAll(/\s/g, ' ')),
    ),
    [],
  );
}

function formatSteps(steps: readonly ScheduleStep[], names: readonly string[]): string[] {
  const width = Math.floor((COLUMNS - 4 + SEPARATOR.length) / names.length) - SEPARATOR.length;
  const row = (cell: (session: number) => string): string =>
    names.map((_, i) => cell(i).padEnd(width)).join(SEPARATOR);
  return [
    row((i) => `session ${i + 1}: ${names[i]}`),
    names.map(() => '─'.repeat(width)).join('─┼─'),
    ...steps.flatMap(({ session, statements, waits, result }) => {
      const comments = [waits ? 'waits' : '', result]
        .filter(Boolean)
        .flatMap((text) => wrap(text, width - 3))
        .map((line) => `-- ${line}`);
      return [...statements.flatMap((text) => wrap(text, width)), ...comments].map((line) =>
        row((i) => (i === session ? line : '')),
      );
    }),
  ];
}
