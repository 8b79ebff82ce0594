/**
 * Checks a history with the built library for `command.ts`, and prints the CPU seconds of the check and its explanation.
 * The arguments and the exit code are those of `hermes check FILE --model NAME` or `--checker NAME`.
 */
import { readFileSync } from 'node:fs';
import type * as Library from '../src/api-check.ts';

const { checkLinearizable, checkProperties, explain } = (await import(
  import.meta.resolve('hermes/check')
)) as typeof Library;

const [path = '', flag, name = ''] = process.argv.slice(2);
const lines = readFileSync(path, 'utf8').trim().split('\n');
const objects = lines.map((line) => JSON.parse(line) as object);
const header = objects.find((object) => 'hermes' in object) ?? { hermes: 1 };
const events = objects.filter((object) => object !== header) as Library.HistoryEvent[];
const history = { header, events, nemesis: [] } as Library.History;
const model = name.endsWith('.ts') ? (await import(name)).default : name;

const before = process.cpuUsage();
const verdict =
  flag === '--model' ? checkLinearizable(history, model) : checkProperties(history, [name]);
explain(verdict);
const { user, system } = process.cpuUsage(before);
console.log((user + system) / 1e6);
process.exitCode = { true: 0, false: 1, unknown: 2 }[`${verdict.valid}`];
