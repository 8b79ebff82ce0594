import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import type { Op } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { COMMAND_KINDS } from '../../checkers/suite/suite-events.ts';
import { classifyExit } from './command-runner.ts';
import { createGenerator } from './suite-workload.ts';
import { type Command, drawTemplate, listCommands, warnOfStrayFiles } from './template.ts';

function toFiles(...paths: string[]) {
  return paths.map((path) => {
    const [template = '', name = ''] = path.split('/');
    return { template, name, service: 'client', isExecutable: true };
  });
}

test('commands overlap only as their prefixes allow, and every driver runs', () => {
  for (let seed = TEST_SEED; seed < TEST_SEED + cases(200); seed++) {
    const source = random(seed);
    const paths = [1, 2, 3, 4, 5].map((i) => `main/${source.pick(COMMAND_KINDS)}_${i}`);
    const template = drawTemplate(listCommands(toFiles(...paths)), undefined, source);
    const running: Command[] = [];
    const started: Command[] = [];
    const next = createGenerator(template, source, () => running);
    const threads = source.between(1, 5);
    for (let step = 0; step < 300; step++) {
      if (running.length === threads || source.chance(1, 3))
        running.splice(source.below(threads), 1);
      const op = running.length < threads ? next({ threads, random: source }) : 'wait';
      if (typeof op === 'string') continue;
      const command = template.commands.find(({ name }) => name === op.f) as Command;
      running.push(command);
      started.push(command);
      const drivers = running.filter(({ kind }) => kind !== 'anytime');
      expect(drivers.length < 2 || drivers.every(({ kind }) => kind === 'parallel_driver')).toBe(
        true,
      );
    }
    expect(new Set(started)).toEqual(new Set([...template.drivers, ...template.anytime]));
    const drivers = started.filter(({ kind }) => kind !== 'anytime');
    const hasSingleton = drivers.some(({ kind }) => kind === 'singleton_driver');
    expect(!hasSingleton || drivers.length === 1).toBe(true);
  }
});

test('every check runs although the drivers never finish', () => {
  const drivers = [1, 2, 3, 4].map((i) => `main/parallel_driver_${i}`);
  const commands = listCommands(
    toFiles(...drivers, 'main/anytime_a', 'main/anytime_b', 'main/anytime_c'),
  );
  for (let seed = TEST_SEED; seed < TEST_SEED + cases(50); seed++) {
    const source = random(seed);
    const running: Command[] = [];
    const started = new Set<string>();
    const next = createGenerator(drawTemplate(commands, undefined, source), source, () => running);
    const threads = source.between(2, 5);
    for (let step = 0; step < 200 && running.length < threads; step++) {
      const { f } = next({ threads, random: source }) as Op;
      started.add(f);
      running.push(...commands.filter(({ name, kind }) => name === f && kind !== 'anytime'));
    }
    expect([...started].filter((name) => name.startsWith('anytime'))).toHaveLength(3);
    expect(running).toHaveLength(threads);
  }
});

test('seeds reach every template and ending, whatever the order of the files', () => {
  const files = toFiles('a/eventually_x', 'a/finally_y', 'b/finally_z', 'helper_c/finally_w');
  const draw = (seed: number, listed = files): string | undefined =>
    drawTemplate(listCommands(listed), undefined, random(seed)).endings[0]?.name;
  const seeds = [...Array(40).keys()];
  expect(new Set(seeds.map((seed) => draw(seed)))).toEqual(
    new Set(['eventually_x', 'finally_y', 'finally_z']),
  );
  expect(seeds.map((seed) => draw(seed, files.toReversed()))).toEqual(seeds.map((s) => draw(s)));
});

test('mistakes in a template are reported', () => {
  const files = toFiles('main/paralel_driver_x', 'main/helper_y', 'main/first_z');
  expect(warnOfStrayFiles(files)).toEqual([expect.stringContaining('paralel_driver_x is not run')]);
  expect(() => drawTemplate(listCommands(files), 'mian', random(1))).toThrow('--template mian');
  expect(() => listCommands(files.map((file) => ({ ...file, isExecutable: false })))).toThrow(
    'main/first_z in client is not executable',
  );
});

test.each([
  ['exit 0', '', true, false, 'ok'],
  ['exit 0', '', false, true, 'interrupted'],
  ['exit 1', 'lost', false, false, 'failed'],
  ['exit 137', '', false, false, 'failed'],
  ['exit 137', '', true, false, 'interrupted'],
  ['exit 1', 'Error response from daemon: Container x is paused', false, false, 'unstarted'],
  [
    'exit 1',
    'exec /opt/antithesis/test/v1/a/first_b: exec format error',
    false,
    false,
    'unstarted',
  ],
  ['SIGKILL', '', false, false, 'unstarted'],
])(
  '%s with "%s", disturbed %s, terminated %s',
  (status, output, wasDisturbed, terminated, outcome) =>
    expect(classifyExit({ status, output, wasDisturbed }, terminated).outcome).toBe(outcome),
);
