// Counts the tests in vitest's JSON reports and lists the failures. It fails if a skipped test matches neither a line of
// .ci/may-skip nor --may-skip. .ci/run parses the last line, "tests PASSED FAILED".
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { parseArgs } from 'node:util';

const { values, positionals } = parseArgs({
  options: { 'may-skip': { type: 'string', multiple: true, default: [] } },
  allowPositionals: true,
});
const reports = positionals.map((path) => JSON.parse(readFileSync(path, 'utf8')).testResults);
// A file that ran twice counts once: by its failed run, or else by its last one.
const files = [...Map.groupBy(reports.flat(), ({ name }) => name).values()].map(
  (runs) => runs.find(({ status }) => status === 'failed') ?? runs.at(-1),
);
const allowed = readFileSync(new URL('may-skip', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line.trim() !== '' && !line.startsWith('#'))
  .concat(values['may-skip'])
  .map((line) => new RegExp(line.split(' # ')[0]));

const names = files.flatMap((file) =>
  file.assertionResults.map((test) => ({
    status: test.status,
    why: test.failureMessages?.[0]?.split('\n').slice(0, 3).join(' | '),
    name: `${relative(process.cwd(), file.name)} > ${test.fullName}`,
  })),
);
const skipped = names.filter((test) =>
  ['skipped', 'pending', 'todo', 'disabled'].includes(test.status),
);
const wrongly = skipped.filter((test) => !allowed.some((pattern) => pattern.test(test.name)));
for (const test of skipped) console.log(`skipped: ${test.name}`);
for (const test of wrongly) console.log(`SHOULD HAVE RUN: ${test.name}`);
for (const test of names)
  if (test.status === 'failed') console.log(`FAILED: ${test.name}: ${test.why}`);
const isEmpty = reports.some((report) =>
  report.every((file) => file.assertionResults.length === 0),
);
if (isEmpty) console.log('NO TEST RAN');
process.exitCode = wrongly.length === 0 && !isEmpty ? 0 : 1;

// A file that could not be loaded has no tests to count and fails as one.
const broken = files.filter(
  (file) =>
    file.status === 'failed' && !file.assertionResults.some((test) => test.status === 'failed'),
);
for (const file of broken)
  console.log(`DID NOT LOAD: ${relative(process.cwd(), file.name)}: ${file.message}`);
const count = (status) => names.filter((test) => test.status === status).length;
console.log(`tests ${count('passed')} ${count('failed') + broken.length}`);
