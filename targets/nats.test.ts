import { expect, test } from 'vitest';
import { Definite } from '../src/cluster/target-api.ts';
import type { NodeInfo } from '../src/cluster/target/node-info.ts';
import type { Program } from '../src/cluster/target/program.ts';
import { loadUrlTarget } from '../src/cluster/target/url-target.ts';
import nats from './nats.ts';
import { type Context, invoke } from './nats/operations.ts';
import { getStreams } from './nats/streams.ts';

const places = [{ name: 'n1', host: '127.0.0.1', ports: { client: 1, route: 2 } }];
const node = { name: 'n1', dataDir: '/data', places } as unknown as NodeInfo;

test('the mode sync sets sync_interval, and rejects a version that lacks it', () => {
  const program = (version: string): Program | undefined =>
    nats.inMode?.('sync').program?.(node, { bootstrap: true, initialMembers: ['n1'], version });
  expect(program('2.10.27')?.files?.['nats.conf']).toContain('"sync_interval": "always"');
  expect(() => program('2.9.10')).toThrow('needs NATS 2.10 or later');
});

test.each(['2.9.10', '2.15.1'])(
  'the server setting of %s selects files that keep the mode sync',
  (version) => {
    const { files } =
      nats.inMode?.('sync').program?.(node, { bootstrap: true, initialMembers: ['n1'] }) ?? {};
    for (const { args } of Object.values(nats.knobs?.(version) ?? {}).flat())
      expect(files?.[String(args?.[0]).replace('--config=', '')]).toContain(
        '"sync_interval": "always"',
      );
  },
);

test.each([
  ['nats://token@127.0.0.1', 'a user but no password'],
  ['nats://127.0.0.1/stream', 'no path'],
  ['tls://127.0.0.1?replicas=6', 'Invalid replicas'],
])('rejects %s', async (address, message) => {
  await expect(loadUrlTarget({ address })).rejects.toThrow(message);
});

test.each([
  [10_071, true],
  [10_164, true],
  [10_008, false],
])('whether error %i of a compare-and-set is definite: %s', async (code, isDefinite) => {
  const current = { message: { seq: 1, data: btoa('1') } };
  const rejection = { error: { description: 'rejected', err_code: code } };
  const request = async (subject: string): Promise<object> => ({
    json: () => (subject.startsWith('$JS.API.') ? current : rejection),
  });
  const context = { connection: { request }, streams: getStreams(node) } as unknown as Context;
  const cas = invoke(context, { f: 'cas', key: 0, value: [1, 2] }, AbortSignal.timeout(1000));
  await expect(cas).rejects.toThrow(isDefinite ? 'conflict' : 'rejected');
  await expect(cas).rejects.toSatisfy((error) => error instanceof Definite === isDefinite);
});

test.each([
  [['read', 'write', 'cas'], true],
  [['send', 'poll'], false],
  [['enqueue', 'dequeue'], false],
])('whether a run of %j has peek: %s', (operations, hasPeek) => {
  expect('peek' in nats.forOperations!(operations)).toBe(hasPeek);
});
