/** Formats the violation of a SQL invariant: its rows, the transactions behind it, and a schedule that reproduces it. */
import { plural } from '../base/format.ts';
import { wrap } from '../base/wrap.ts';
import type { Anomaly } from '../checkers/verdict.ts';
import type { ScheduleStep } from '../harness/sql/run-schedule.ts';
import { aligned, COLUMNS } from './text.ts';

interface Rows {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
}

/** A history that is checked again has only the rows, because the search needs the database. */
interface Detail extends Rows {
  readonly suspects?: readonly {
    name: string;
    key: number;
    event: number;
    variables: string;
  }[];
  readonly schedulesTried?: number;
  readonly schedule?: Rows & {
    readonly setup: readonly string[];
    readonly steps: readonly ScheduleStep[];
  };
}

const SEPARATOR = ' │ ';

/** Returns no lines for other anomalies. */
export function violationLines({ type, why, detail }: Anomaly): string[] {
  if (type !== 'invariant-violation') return [];
  const { suspects = [], schedule, schedulesTried = 0, ...found } = detail as unknown as Detail;
  const listed = suspects.map(({ name, key, event, variables }) => [
    `event ${event}`,
    name,
    `key = ${key}${variables && `, ${variables}`}`,
  ]);
  const paragraphs = [
    [why, formatRows(found)],
    listed.length > 0 && [
      schedule ? 'The transactions behind it:' : 'The last transactions before it:',
      aligned(listed, []),
    ],
    schedule === undefined
      ? schedulesTried > 0 && [
          `None of ${plural(schedulesTried, 'schedule')} of up to three of them reproduced it. It may need more transactions, or a fault.`,
          [],
        ]
      : [
          'To reproduce it, run the set-up statements without :key in an empty schema, and then:',
          [
            ...schedule.setup.flatMap((each) => wrap(each, COLUMNS - 4)),
            ...(schedule.setup.length > 0 ? [''] : []),
            ...formatSteps(
              schedule.steps,
              suspects.map(({ name }) => name),
            ),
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

function formatRows({ columns, rows }: Rows): string[] {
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
