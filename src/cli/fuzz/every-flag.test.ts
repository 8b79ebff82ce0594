/** Checks that no flag of a run is ignored silently, or missing from the command that repeats it. */
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import { prepareTest } from '../../extensions/extensions.ts';
import type { Option } from '../../runner/options/option.ts';
import { PLAN_OPTIONS, RUN_OPTIONS } from '../../runner/options/option-table.ts';
import { makePlan } from '../../runner/plan/make-plan.ts';
import { formatRepeatCommand } from '../../runner/plan/plan-request.ts';
import type { FuzzFlags } from './flags.ts';
import { toPlanRequest, toSessionOptions } from './fuzz-flags.ts';
import { warnOfUnusedFlags } from './unused-flags.ts';

const NONE: FuzzFlags = { runs: 1, store: 'histories' };
const SEATS = fileURLToPath(
  new URL('../../../examples/applications/seats/seats.hermes.ts', import.meta.url),
);
const VALUES = { switch: true, integer: 7, text: '7', repeated: ['7'], words: ['7'] };
const VALID_VALUES: Readonly<Record<string, unknown>> = {
  'nemesis-after': 'read',
  'key-dist': 'zipf:1',
  checker: ['stats'],
  'check-memory': '256m',
  memory: '256m',
  regions: 'example',
};
/** These flags select or reach another system. */
const OTHER_SYSTEM =
  /^(?:cluster|compose|kubernetes|context|namespace|selector|address|hosts|exact)$/;
/** These flags ask for what some runs do anyway. */
const MAY_BE_DEFAULT = /^(?:yes|races|knobs|membership|skip-initial-check)$/;

function setFlag({ flag, type }: Option): Partial<FuzzFlags> {
  return { [flag]: VALID_VALUES[flag] ?? VALUES[type.form] };
}

function formatRepeat(given: Partial<FuzzFlags>, file?: string): string {
  const flags = { ...NONE, ...given };
  return formatRepeatCommand(toPlanRequest(flags, file), 1, toSessionOptions(flags));
}

/** Returns the warnings and the plan, or else the error. */
async function describeRun(flags: FuzzFlags, file: string | undefined): Promise<string> {
  try {
    const request = toPlanRequest(flags, file);
    const setup = await prepareTest({ ...request, dryRun: true });
    return JSON.stringify([
      warnOfUnusedFlags(flags, request),
      makePlan(setup.request, 1, setup.context),
    ]);
  } catch (error) {
    if (error instanceof UserError) return error.message;
    throw error;
  }
}

test.each<[string, Partial<FuzzFlags>, string?]>([
  ['the simulator', { runtime: 'sim' }],
  ['a test file', {}, SEATS],
  ['the steps of a test file', { nemesis: ['steps'] }, SEATS],
])(
  'with %s, each flag changes the plan, or causes a warning or an error',
  async (_, base, file?) => {
    const plain = await describeRun({ ...NONE, ...base }, file);
    expect(plain).toContain('hermes-plan');
    const ignored: string[] = [];
    for (const option of Object.values<Option>(PLAN_OPTIONS)) {
      const { flag, dependsOn } = option;
      if (dependsOn !== undefined || OTHER_SYSTEM.test(flag) || MAY_BE_DEFAULT.test(flag)) continue;
      if ((await describeRun({ ...NONE, ...base, ...setFlag(option) }, file)) === plain)
        ignored.push(flag);
    }
    expect(ignored).toEqual([]);
  },
);

test('the repeat command has every flag except the confirmation and the directory', () => {
  const missing = Object.values<Option>({ ...PLAN_OPTIONS, ...RUN_OPTIONS }).filter(
    (option) => !formatRepeat(setFlag(option)).split(/[ =']/).includes(`--${option.flag}`),
  );
  expect(missing.map(({ flag }) => flag)).toEqual(['yes', 'store']);
});

test.each<[Partial<FuzzFlags>, string | undefined, string]>([
  [{ 'stop-on-violation': false }, 'a.ts', 'hermes fuzz a.ts --no-stop-on-violation --seed 1'],
  [{ 'stop-on-violation': false }, undefined, 'hermes fuzz --seed 1'],
  [{ 'log-pattern': ['-v'] }, undefined, 'hermes fuzz --log-pattern=-v --seed 1'],
])('repeats %j with the test file %s', (flags, file, command) => {
  expect(formatRepeat(flags, file)).toBe(command);
});
