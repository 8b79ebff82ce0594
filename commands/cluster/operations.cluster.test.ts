/** Runs one table of an operator's commands against every protocol. The expectations follow from its traits. */
import { afterAll, afterEach, expect, test } from 'vitest';
import { selectVariants } from '../../src/base/cases.case.ts';
import { utf8Text } from '../../src/base/encodings.ts';
import { stopAllClusters } from '../../src/cli/cluster/down.ts';
import { start } from '../../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import { RespClient } from '../../src/cluster/target/resp-client.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../../src/kv/protocols/protocols.ts';

const state = usePrivateStateDirectory();
afterEach(() => stopAllClusters());
afterAll(() => state.remove());

/** The membership is decided by fixed acceptors, is stored in a log, or is static. */
type Kind = 'views' | 'log' | 'static';

/** A command, and its exit code and output for each kind that runs it. `serves` names a node that must then have the data. */
type Row = { command: string; serves?: string } & Partial<Record<Kind, RegExp>>;

const TABLE: readonly Row[] = [
  {
    command: 'kill n3',
    serves: 'n1',
    views: /^0 .*once they have removed it from the view/s,
    log: /^0 .*continue; the voters are still n1 n2 n3/s,
    static: /^0 .*continue without it/s,
  },
  {
    command: 'leave n3',
    views: /^254 .*remove it from the view automatically/s,
    log: /^254 .*remains a voter until it is replaced/s,
    static: /^254 .*members are fixed at the start/s,
  },
  { command: 'leave n2', log: /^254 .*needs 2 of the voters n1 n3, but n3 cannot vote now/s },
  {
    command: 'replace n3',
    serves: 'n4',
    views: /^0 ✔ n4 has replaced n3: view \d+ {n1 n2 n4}.*2 of 3 voters remain/s,
    log: /^0 ✔ n4 has replaced n3: view \d+ {n1 n2 n4} [^\n]*\n[^ ]/s,
  },
  { command: 'kill n2', serves: 'n4', log: /^0 .*continue; the voters are still n1 n2 n4/s },
  {
    command: 'replace n2',
    views: /^254 .*lose quorum permanently/s,
    log: /^0 ✔ n5 has replaced n2: view \d+ {n1 n4 n5}/,
  },
  { command: 'join', serves: 'n5', views: /^0 ✔ n5 has joined.*the voters are still n1 n2 n3/s },
  { command: 'leave n1 --stop', views: /^254 .*no node could serve/s },
  { command: 'kill n5', log: /^0 / },
  { command: 'restart n5', serves: 'n5', log: /^0 n5 restarted.*: serving/ },
  {
    command: 'leave n1',
    serves: 'n5',
    views: /^0 ✔ n1 has left: view \d+ {n2 n4 n5}.*keeps running because it votes/s,
    log: /^0 ✔ n1 has left: view \d+ {n4 n5}.*its process has stopped/s,
  },
  {
    command: 'join --node n1',
    serves: 'n1',
    views: /^0 ✔ n1 has joined/,
    log: /^0 ✔ n1 has joined: view \d+ {n1 n4 n5}/,
  },
  { command: 'replace n4', serves: 'n6', views: /^0 .*{n1 n2 n5 n6}/, log: /^0 .*{n1 n5 n6}/ },
  {
    command: 'reset n1',
    views: /^0 ✔ n1 can vote/,
    log: /^254 .*cannot restore the vote.*cluster replace n1/s,
  },
  { command: 'kill n2', static: /^0 .*n1 will reject all requests until 2 of n1 n2 n3/s },
  {
    command: 'kill n5 n6',
    views: /^0 .*writes wait until 3 of n1 n2 n5 n6/s,
    log: /^0 .*n1 will reject all requests until 2 of n1 n5 n6/s,
  },
  { command: 'join', log: /^254 .*needs 2 of the voters n1 n5 n6, but n5 n6 cannot vote/s },
  { command: 'kill n1 n2', views: /^0 .*remains on their disks/s },
  {
    command: 'kill n1',
    log: /^0 .*remains on their disks/s,
    static: /^0 .*remains on their disks/s,
  },
  { command: 'reset', log: /^254 .*its data is on disk/s, static: /^254 .*its data is on disk/s },
  { command: 'restart n1 n5', serves: 'n1', log: /^0 n1 restarted/ },
  { command: 'restart n1 n2', serves: 'n1', static: /^0 n1 restarted/ },
  { command: 'reset --yes', views: /^0 .*EMPTY/s, log: /^0 .*EMPTY/s, static: /^0 .*EMPTY/s },
];

async function run(command: string): Promise<string> {
  const env = { HERMES_RUNTIME: 'process', NO_COLOR: '1' };
  const { code, stdout, stderr } = await start(['cluster', ...command.split(' ')], env).ended;
  return `${code} ${stdout}${stderr}`;
}

/** Polls a node until it responds to a request as expected. */
async function expectReply(name: string, args: string[], expected: string): Promise<void> {
  const { nodes } = JSON.parse((await run('status --json --name default')).slice(2));
  const [host, port] = nodes
    .find((node: { name: string }) => node.name === name)
    .address.split(':');
  const request = async (): Promise<unknown> => {
    const client = await RespClient.open({ host, port: Number(port) }, AbortSignal.timeout(5000));
    const reply = await client.request(args).finally(() => client.close());
    if (reply.type === 'simple') return reply.text;
    return reply.type === 'bulk' ? utf8Text(reply.value) : reply;
  };
  await expect.poll(request, { timeout: 30_000, interval: 100 }).toBe(expected);
}

const PROTOCOLS = PROTOCOL_NAMES.filter((name) => name !== 'solo');

test.each(selectVariants(PROTOCOLS, (name) => name === 'raft'))(
  '%s',
  async (name) => {
    const { members } = loadProtocol(name)!;
    const dynamicKind = members?.remove === undefined ? 'views' : 'log';
    const kind: Kind = members === undefined ? 'static' : dynamicKind;
    // A busy machine must not cause a live replica to be suspected.
    expect(await run(`up --protocol ${name} --time-scale 3`)).toMatch(/^0 /);
    await expectReply('n1', ['SET', 'k', 'v'], 'OK');
    for (const { command, serves, [kind]: expected } of TABLE) {
      if (expected === undefined) continue;
      expect(await run(command), command).toMatch(expected);
      if (serves === undefined) continue;
      await expectReply(serves, ['SET', 'after', command], 'OK');
      await expectReply(serves, ['GET', 'k'], 'v');
    }
  },
  300_000,
);

test('a join names the silent voter that it has removed (nightly)', async () => {
  expect(await run('up --protocol raft')).toMatch(/^0 /);
  expect(await run('kill n3')).toMatch(/^0 /);
  // RF-20 removes a voter after ten election timeouts, which a new leader counts again.
  await expect
    .poll(() => run('join'), { interval: 6000, timeout: 120_000 })
    .toMatch(/n3 was removed, because it did not respond; to rejoin: .* join --node n3/);
}, 150_000);

test('solo depends on its first node (nightly)', async () => {
  expect(await run('up --protocol solo')).toMatch(/^0 /);
  expect(await run('kill n1')).toMatch('n2 n3 will reject all requests until n1 is up again');
});
