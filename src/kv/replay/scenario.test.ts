/** Checks that the scenario files of nwtnni/paxos run unmodified. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { replayScenario } from './replay-scenario.ts';
import { type Scenario, readScenario } from './scenario.ts';

const EXAMPLE = fileURLToPath(
  new URL('../../../examples/chatroom/a-server-dies.json', import.meta.url),
);
const directory = testDirectory();

function read(text: string | Buffer): Promise<Scenario | undefined> {
  const path = join(directory, 'scenario.json');
  writeFileSync(path, text);
  return readScenario(path);
}

test('messages survive a crash of the server that accepted them', async () => {
  const scenario = (await readScenario(EXAMPLE)) as Scenario;
  const never = new AbortController().signal;
  const { result, seen } = await replayScenario(
    EXAMPLE,
    scenario,
    { protocol: 'paxos', runtime: 'sim' },
    {
      store: directory,
      keep: 'never',
      allowMissingFaults: false,
      check: { timeLimitS: undefined, memoryMb: undefined },
      interrupt: never,
      abort: never,
    },
    {},
  );
  expect(result.verdict.valid).toBe(true);
  const both = ['who has the key?', 'it is under the mat'];
  expect(seen).toEqual([
    { node: 'n2', atMs: expect.any(Number) as number, messages: both },
    { node: 'n1', atMs: expect.any(Number) as number, messages: both },
  ]);
}, 60_000);

test('treats an unstarted server as down, and a repeated crash as one outage', async () => {
  const steps = [
    { type: 'Start', id: 0, port: 1, count: 3 },
    { type: 'Start', id: 1, port: 2, count: 3 },
    { type: 'Sleep', ms: 1000 },
    { type: 'Crash', id: 1 },
    { type: 'Crash', id: 1 },
    { type: 'Sleep', ms: 500 },
    { type: 'Start', id: 1, port: 2, count: 3 },
  ];
  const { faults } = (await read(JSON.stringify(steps))) as Scenario;
  expect(faults.map(({ nodes, atNs, forNs }) => [nodes, atNs / 1e6, forNs / 1e6])).toEqual([
    [['n2'], 1000, 502],
    [['n3'], 0, 1502],
  ]);
});

test('reads Windows text encodings, and does not mistake other files for scenarios', async () => {
  const text = '[{"type":"Start","id":0,"port":1,"count":1}]';
  expect(await read(Buffer.from(`\uFEFF${text}`, 'utf16le'))).toEqual(await read(text));
  expect(await read('[]')).toBeUndefined();
  expect(await read('{"type":"Start"}')).toBeUndefined();
  await expect(read('[{"type":"Start","id":0,"count":1},{"type":"Stop","id":0}]')).rejects.toThrow(
    'Step 2 of the scenario has the unknown type "Stop"',
  );
  await expect(read('[{"type":"Sleep"}]')).rejects.toThrow(
    'needs a non-negative integer as its ms',
  );
});
