/** End-to-end tests of the commands with the Docker runtime. Each command runs in its own process. */
import { afterAll, describe, expect, test } from 'vitest';
import { stopAllClusters } from '../src/cli/cluster/down.ts';
import { expectSavedKey, run, startWithKey } from '../src/cli/cluster/saved-data.case.ts';
import {
  dockerSkipReason,
  listEngineResources,
  usePrivateStateDirectory,
} from '../src/cluster/lab.case.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import { type Ended, start } from '../src/cli/start.case.ts';

const state = usePrivateStateDirectory();
const store = testDirectory();
const problem = await dockerSkipReason();
const skipNote = problem === undefined ? '' : ` (skipped: ${problem})`;
afterAll(async () => {
  await stopAllClusters();
  state.remove();
});

/** Runs hermes with Docker as the default runtime. */
const hermes = (...words: string[]): Promise<Ended> =>
  start(words, { HERMES_RUNTIME: 'docker', NO_COLOR: '1' }).ended;

/** Runs a command that must succeed and returns its JSON output. */
async function json(...words: string[]): Promise<Record<string, unknown>> {
  const { code, stdout, stderr } = await hermes(...words, '--json');
  expect(code, stderr).toBe(0);
  return JSON.parse(stdout);
}

describe.skipIf(problem !== undefined)(`commands on containers${skipNote}`, () => {
  test('supports up, partition, heal, kill, restart, logs and down', async () => {
    const up = await json('cluster', 'up', '--name', 'box');
    expect(up).toMatchObject({ name: 'box', runtime: 'docker' });
    expect((await listEngineResources(state.root)).toSorted()).toEqual([
      'container hermes-box-hub',
      ...['n1', 'n2', 'n3'].flatMap((node) => [
        `container hermes-box-${node}`,
        `container hermes-box-${node}-sandbox`,
      ]),
      'container hermes-box-tunnel',
      'network hermes-box',
      ...['n1', 'n2', 'n3'].map((node) => expect.stringContaining(`volume hermes-box-${node}-`)),
    ]);
    for (const words of [
      'partition n1 / n2 n3',
      'heal',
      'kill n2',
      'restart n2',
      'pause n3',
      'resume n3',
    ])
      expect(await hermes('cluster', ...words.split(' '), '--name', 'box'), words).toMatchObject({
        code: 0,
      });
    const status = await json('cluster', 'status', '--name', 'box');
    const nodes = status['nodes'] as { name: string; starts: number; pid: number | null }[];
    expect(nodes.map(({ name, starts }) => [name, starts])).toEqual([
      ['n1', 1],
      ['n2', 2],
      ['n3', 1],
    ]);
    const logs = await hermes('cluster', 'logs', 'n2', '--name', 'box');
    expect(logs.stdout.match(/"event":"started"/g)).toHaveLength(2);
    await json('cluster', 'down', '--name', 'box');
    expect(await listEngineResources(state.root)).toEqual([]);
  });

  test('down copies the data out of the volumes', async () => {
    await startWithKey('--runtime docker --protocol raft');
    await expectSavedKey(await run('down'), 2);
    expect(await listEngineResources(state.root)).toEqual([]);
  });

  test('records, checks and traces a run, then removes its containers', async () => {
    const words =
      'fuzz --nodes 3 --ops 400 --nemesis kill:one --time-limit 8 --seed 1 --memory 512m'.split(
        ' ',
      );
    const ran = await hermes(...words, '--verbose', '--trace', '--store', store);
    expect(ran.stderr).toMatch(/hermes protocol, 3 nodes, docker/);
    expect(ran.stdout, ran.stdout).toMatch(/✔ valid/);
    expect(ran.stdout).toMatch(/--memory 512m/);
    expect(ran.code).toBe(0);
    expect(await listEngineResources(state.root)).toEqual([]);
    const replay = await json('replay', '--verify-trace', '--store', store);
    expect(replay).toMatchObject({ valid: true, deviations: [] });
    expect(replay['lives']).toBeGreaterThan(3); // At least one node was restarted.
  });

  test('exits with 254, a one-sentence error and a hint on a user error', async () => {
    for (const [words, message] of [
      [
        ['fuzz', '--docker-host', 'unix:///nowhere.sock', '--store', store],
        /Docker engine is not responding/,
      ],
      [['cluster', 'up', '--cpus', 'many'], /Invalid --cpus "many"/],
      [
        ['cluster', 'up', '--runtime', 'process', '--memory', '1g'],
        /--memory applies only to containers/,
      ],
    ] as const) {
      const { code, stderr } = await hermes(...words);
      expect(stderr).toMatch(message);
      expect(stderr.trim().split('\n').length).toBeLessThanOrEqual(4);
      expect(code).toBe(254);
    }
  });
});
