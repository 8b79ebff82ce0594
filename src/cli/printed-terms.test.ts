/** `hermes help` explains every technical term that a run or a check prints. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { wordOf } from '../base/words.ts';
import { checkHistory } from '../checkers/check.ts';
import { testDirectory } from '../history/directory.case.ts';
import { parseHistory } from '../history/read.ts';
import { hermes } from '../kv/protocols/hermes/hermes.ts';
import { reportText } from '../report/check-report.ts';
import { checkArgument } from '../checkers/analyze/check-argument.ts';
import { formatRun } from '../report/run-text.ts';
import { verdictText } from '../report/verdict-text.ts';
import { fuzzRun } from '../runner/fuzz-run.ts';
import type { PlanRequest } from '../runner/plan/plan-request.ts';
import { prepareTest } from '../extensions/extensions.ts';
import { plainView } from './fuzz/plain-view.ts';

const store = testDirectory();

/** Ordinary words. A new word in the output belongs in the glossary, or here if it needs no explanation. */
const PLAIN = new Set(
  `
  about acknowledged after agrees all already also an and anomalies another answer any apart appended are artificial at
  attempted based be been before began begin between bounds but by came can change changes check checked checker
  checking chosen client clients come completed counter crashes default defaults deferred detected did does done down
  duplicates during each earlier elements end ended event events ever every everything explains failed file files final
  first followed for forbids found from fuzz had happen happened have heavy help hermes hold hunt i6 i8 imply in into
  invoked is it its keep keeps key keys kind last later left lie live load longest max middle more moved ms must name
  near need needs never new no node nodes none not nothing observations observed of older on one only operation
  operations or order other out outcomes pass protocol proved put raise random read reads real recovered refuted
  replayed replicas requires return returned rule run same satisfy saw second seen serial server settings show simulated
  so still suffice suffices taken tested than that the their them then there they this through to took tried try two
  under until up update use value values verified via violated was weakest were what when which whole with within worst
  would write wrote
  `
    .trim()
    .split(/\s+/),
);

/** `hermes bugs` explains these names. */
const BUGS = new Set(hermes.bugs.map(({ name }) => name));

/** Returns the unexplained words of a text, ignoring commands, options, paths and user-chosen names. */
function unexplained(text: string): string[] {
  const prose = text
    .replaceAll(/^ +(repeat|shrink|help|files?|report|errors|try next) .*(\n {10,}.*)*/gm, '')
    .replaceAll(/--[\w-]+|\w+=\d+/g, '')
    .replaceAll(/\b([nkT]\d+|[a-z])\b/g, '');
  const words = new Set(prose.match(/[A-Za-z][A-Za-z0-9]*(?:[-’'][A-Za-z0-9]+)*/g));
  return [...words].filter(
    (word) =>
      !PLAIN.has(word.toLowerCase()) &&
      !BUGS.has(word) &&
      [word, word.replace(/s$/, '')].every((w) => wordOf(w) === undefined),
  );
}

/** Returns the output of `hermes fuzz --verbose` for a simulated run. */
async function fuzzed(request: PlanRequest): Promise<string> {
  const setup = await prepareTest({
    runtime: 'sim',
    nodes: 3,
    ops: 60,
    keys: 2,
    nemesis: ['none'],
    ...request,
  });
  const lines: string[] = [];
  const view = plainView((line) => lines.push(line));
  const options = {
    store,
    keep: 'never',
    allowMissingFaults: false,
    check: { timeLimitS: undefined, memoryMb: undefined },
    interrupt: new AbortController().signal,
    abort: new AbortController().signal,
  } as const;
  const result = await fuzzRun(setup, 3, options, view);
  view.close();
  return [...lines, formatRun(result, { verbose: true })].join('\n');
}

test.each<PlanRequest>([
  { nemesis: ['partition', 'kill', 'messages'], ops: 300 },
  { bugs: ['read-while-invalid'], nemesis: ['partition'] },
  { workload: 'list-append' },
  { workload: 'rw-register' },
  { workload: 'set' },
  { workload: 'counter' },
  { workload: 'session' },
  { workload: 'mutex' },
  { workload: 'unique-ids' },
])('explains the terms of a run with %o', async (request) => {
  const words = unexplained(await fuzzed(request));
  expect(words).toEqual([]);
});

test('explains the terms of a check', async () => {
  const examples = fileURLToPath(new URL('../../histories/examples/', import.meta.url));
  for (const name of ['read-while-invalid', 'valid', 'reject-overtaken']) {
    const options = { store, model: undefined, request: {}, limits: LIMITS };
    const report = await checkArgument(join(examples, `${name}.jsonl`), options);
    expect(unexplained(reportText(report, false)), name).toEqual([]);
  }
});

const LIMITS = { timeLimitS: undefined, memoryMb: undefined };

test('explains the terms of a transactional anomaly', () => {
  const event = (process: number, type: string, value: unknown): string =>
    JSON.stringify({ process, type, f: 'txn', value });
  const text = [
    event(1, 'invoke', [
      ['append', 'x', 1],
      ['r', 'y', null],
    ]),
    event(2, 'invoke', [
      ['append', 'y', 2],
      ['r', 'x', null],
    ]),
    event(1, 'ok', [
      ['append', 'x', 1],
      ['r', 'y', [2]],
    ]),
    event(2, 'ok', [
      ['append', 'y', 2],
      ['r', 'x', [1]],
    ]),
  ];
  const { history } = parseHistory(`{"hermes":1,"model":"list-append"}\n${text.join('\n')}\n`);
  const output = verdictText({ verdict: checkHistory(history), history });
  expect(output).toContain('G1c');
  expect(unexplained(output)).toEqual([]);
});

test.each([
  'chain',
  'phantom',
  'recorder',
  'triggered fault',
  'masked',
  'relay',
  'requirement',
  'serial run',
])('%s', (word) => {
  expect(wordOf(word)).toBeDefined();
});
