/**
 * Measures how the CPU time and the memory of `hermes fuzz FILE` grow with the keys and operations of a test file. The
 * service runs in this process, so its time is not counted.
 *
 *     npm run build && node bench/test-file.ts [--operations 5000]
 *
 * The second run has ten times as many keys and operations as the first. The exit code is 1 if a run is not valid.
 */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { execa } from 'execa';
import { aligned } from '../src/report/text.ts';
import { METER } from './meter.ts';

const { values: flags } = parseArgs({
  options: { operations: { type: 'string', default: '5000' } },
});

const TEST = `import { defineTest } from 'hermes';
export default defineTest({
  actions: { add: ({ http, key, id }) => http.post('/' + key + '/' + id) },
  observe: ({ http, key }) => http.get('/' + key),
  always: { 'no element occurs twice': ({ state }) => new Set(state).size === state.length },
  eventually: { 'no element is lost': ({ ok, state }) => ok.every(({ id }) => state.includes(id)) },
});`;
const LAUNCHER = fileURLToPath(new URL('../bin/run.js', import.meta.url));
const OPERATIONS_PER_KEY = 10;

const lists = new Map<string, number[]>();
let observations = 0;
const server = createServer(({ url = '' }, response) => {
  const [, key = '', id] = url.split('/');
  const list = lists.getOrInsertComputed(key, () => []);
  if (id === undefined) observations += 1;
  else list.push(Number(id));
  response.setHeader('content-type', 'application/json').end(JSON.stringify(list));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const directory = mkdtempSync(join(tmpdir(), 'hermes-test-file-'));

/** Returns the operations, the keys, the observations, the CPU seconds and the peak megabytes of one run. */
async function measure(operations: number): Promise<number[]> {
  lists.clear();
  observations = 0;
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const run = `fuzz lists.hermes.ts --address ${address} --ops ${operations} --ops-per-key ${OPERATIONS_PER_KEY} --rate 2000 --time-limit 600 --seed 1`;
  const { stdio } = await execa(
    process.execPath,
    ['--import', METER, LAUNCHER, ...run.split(' ')],
    {
      cwd: directory,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe'],
    },
  );
  const used = JSON.parse(stdio[3]) as NodeJS.ResourceUsage;
  const seconds = (used.userCPUTime + used.systemCPUTime) / 1e6;
  return [operations, lists.size, observations, seconds, used.maxRSS / 1024];
}

try {
  writeFileSync(join(directory, 'lists.hermes.ts'), TEST);
  const small = await measure(Number(flags.operations));
  const large = await measure(Number(flags.operations) * 10);
  const ratios = large.map((figure, i) => figure / (small[i] as number));
  const format = (figure: number): string => figure.toFixed(figure < 100 ? 1 : 0);
  const rows = Object.entries({ small, large, ratio: ratios }).map(([name, figures]) => [
    name,
    ...figures.map(format),
  ]);
  const titles = ['', 'operations', 'keys', 'observations', 'CPU seconds', 'peak MB'];
  console.log(aligned([titles, ...rows], [1, 2, 3, 4, 5]).join('\n'));
} finally {
  server.close();
  rmSync(directory, { recursive: true });
}
