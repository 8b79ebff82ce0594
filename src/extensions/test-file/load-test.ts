/** Loads and validates a test, and separates its options from its code. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { isObject, type Members, validateMembers } from '../../base/modules/members.ts';
import { type Loaded, loadFile } from '../../base/modules/user-module.ts';
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import { ASSERTION_KINDS } from '../../checkers/assertions/observations.ts';
import type { OptionValues } from '../../runner/options/option.ts';
import { PLAN_OPTIONS, RUN_OPTIONS } from '../../runner/options/option-table.ts';
import { findOption, readOptions } from '../../runner/options/read-options.ts';
import { requireName } from '../../runner/setup/module-members.ts';
import { getOrigin, requireDuration } from './define-test.ts';
import { validateProcesses } from './processes/instances.ts';
import type { Test } from './test.ts';
import { validateAtomic } from './validate-atomic.ts';

const TEST_OPTIONS = { ...PLAN_OPTIONS, ...RUN_OPTIONS };

export interface LoadedTest extends Loaded<Test> {
  readonly name: string;
  /** The directory to which the test's paths are relative. */
  readonly directory: string;
  /** The options that the test sets, with absolute paths. */
  readonly options: OptionValues<typeof TEST_OPTIONS>;
  /** The options that its file sets, if a program may have changed them. */
  readonly savedOptions?: OptionValues<typeof TEST_OPTIONS>;
}

const MEMBERS: Members = {
  actions: 'functions',
  name: 'string?',
  processes: 'value?',
  mayExit: 'list?',
  settle: 'string?',
  timeout: 'string?',
  connect: 'function?',
  teardown: 'function?',
  prepare: 'function?',
  inputs: 'functions?',
  observe: 'function?',
  atomic: 'value?',
  always: 'functions?',
  eventually: 'functions?',
  sometimes: 'functions?',
  faults: 'list?',
  generator: 'value?',
  checks: 'list?',
  model: 'value?',
};

export async function loadTest(path: string): Promise<LoadedTest> {
  const { value, module } = await loadFile<Test>(path, 'test', {});
  return { ...describeTest(value, module?.path, path), module };
}

/** Accepts a test that a program passes. It can be replayed only if it is the unchanged export of a test file. */
export async function adoptTest(test: Test): Promise<LoadedTest> {
  const { file, members } = getOrigin(test) ?? {};
  const described = describeTest(test, file, file === undefined ? 'the test' : basename(file));
  const isUnchanged = Object.entries(selectCode({ ...members, ...test })).every(
    ([name, member]) => members?.[name] === member && name in test,
  );
  if (file === undefined || !isUnchanged) return { ...described, module: undefined };
  const source = await readFile(file).catch(() => '');
  if (!exportsItsOnlyTest(String(source))) return { ...described, module: undefined };
  const sha256 = createHash('sha256').update(source).digest('hex');
  const savedOptions = describeTest(members as unknown as Test, file, file).options;
  return { ...described, savedOptions, module: { path: file, sha256 } };
}

/** Reads the source, because importing a file that a test runner has loaded would run its other code again. */
function exportsItsOnlyTest(source: string): boolean {
  const isDirect = /^export default defineTest\b/m.test(source);
  const isNamed = /^(?:export )?const (\w+)\b.*= defineTest\b[^]*^export default \1\b/m.test(
    source,
  );
  return (isDirect || isNamed) && source.match(/\bdefineTest\s*[(<]/g)?.length === 1;
}

function describeTest(
  test: Test,
  file: string | undefined,
  source: string,
): Omit<LoadedTest, 'module'> {
  const code = selectCode({ ...test });
  const options = Object.fromEntries(Object.entries(test).filter(([name]) => !(name in code)));
  for (const name of Object.keys(options)) requireOption(name, source);
  validateMembers(test, MEMBERS, source, 'test');
  validateParts(test, source);
  const directory = file === undefined ? process.cwd() : dirname(file);
  const name = test.name ?? basename(file ?? 'test').replace(/(?:\.hermes|\.test)?\.\w+$/, '');
  return {
    value: test,
    name: name.replaceAll(/[^\w-]/g, '-') || 'test',
    directory,
    options: { stopOnViolation: true, ...readOptions(TEST_OPTIONS, options, directory) },
  };
}

/** `setup` and `target` are options if they are strings. */
function selectCode(members: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(members).filter(
      ([name, member]) =>
        name in MEMBERS || (['setup', 'target'].includes(name) && typeof member !== 'string'),
    ),
  );
}

/** A misspelled member could silently remove an assertion, so every unknown one is an error. */
function requireOption(name: string, source: string): void {
  const [field] = findOption(TEST_OPTIONS, name) ?? [];
  if (field !== undefined && field !== 'workload') return;
  throw new UserError(
    `${source}: a test has no member "${name}".`,
    `${didYouMean(name, [...Object.keys(MEMBERS), ...Object.keys(TEST_OPTIONS)])}docs/reference/tests.md lists the members.`,
  );
}

function validateParts(test: Test, source: string): void {
  const actions = Object.keys(test.actions);
  if (actions.length === 0)
    throw new UserError(`${source}: the test has no actions.`, 'Add a function to "actions".');
  for (const name of Object.keys(test.inputs ?? {})) requireName('action', name, actions, source);
  if (typeof test.generator === 'string') requireName('action', test.generator, actions, source);
  for (const name of ['settle', 'timeout'] as const)
    if (test[name] !== undefined) requireDuration(test[name], `${source}: "${name}"`);
  if (test.processes !== undefined) validateProcesses(test.processes, source);
  validateAtomic(test, source);
  const assertions = ASSERTION_KINDS.flatMap((kind) => Object.keys(test[kind] ?? {}));
  requireUnique('assertion', assertions, source);
  const faults = (test.faults ?? []).flatMap((fault, i) =>
    validateFault(fault, `${source}, fault ${i + 1}`),
  );
  requireUnique(
    'fault',
    [...new Set(faults)].map(({ name }) => String(name)),
    source,
  );
}

/** Returns the fault if it is a custom one. */
function validateFault(fault: unknown, source: string): Readonly<Record<string, unknown>>[] {
  if (typeof fault === 'string') return [];
  if (!isObject(fault))
    throw new UserError(
      `${source} is neither a string nor an object.`,
      "For example: 'kill', pause('worker*', '3s') or { name, start, stop }.",
    );
  const isCustom = !('services' in fault);
  const members: Members = isCustom
    ? { name: 'string', start: 'function', stop: 'function?', duration: 'string?' }
    : { kind: 'string', services: 'string', duration: 'string?' };
  const [misspelled] = validateMembers(fault, members, source, 'fault');
  if (misspelled !== undefined) throw new UserError(misspelled, 'Fix the file and try again.');
  if (fault['duration'] !== undefined) requireDuration(fault['duration'], `${source}: "duration"`);
  return isCustom ? [fault] : [];
}

function requireUnique(what: string, names: readonly string[], source: string): void {
  const repeated = names.find((name, i) => names.indexOf(name) < i);
  if (repeated !== undefined)
    throw new UserError(`${source}: more than one ${what} is named "${repeated}".`, 'Rename one.');
}
