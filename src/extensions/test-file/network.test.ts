import { expect, test } from 'vitest';
import { redact } from '../../base/secrets.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { Network } from './network.ts';

const PASSWORD = '6f1c2a9be47d80533d0b7c41a5e9f268';

function createNetwork(password?: string): Network {
  const nodes = [1, 2].map((i) => ({ name: `n${i}`, host: `10.0.0.${i}`, port: 7100, password }));
  return new Network(nodes as NodeInfo[]);
}

test.each([
  ['postgres://postgres@n1/app', `postgres://postgres:${PASSWORD}@10.0.0.1:7100/app`],
  ['mysql://root@n1:3306,n2', `mysql://root:${PASSWORD}@10.0.0.1:7100,10.0.0.2:7100`],
  ['postgres://postgres:own@n1', 'postgres://postgres:own@10.0.0.1:7100'],
  ['mysql://app@n1', 'mysql://app@10.0.0.1:7100'],
  ['postgres://postgres@elsewhere', 'postgres://postgres@elsewhere'],
  ['postgres://postgres@n1,elsewhere', 'postgres://postgres@10.0.0.1:7100,elsewhere'],
])(
  "only the administrator's login to the nodes gets the cluster's password: %s",
  async (url, wanted) => {
    expect(await createNetwork(PASSWORD).translate(url)).toBe(wanted);
  },
);

test('a cluster without a password leaves the login unchanged', async () => {
  expect(await createNetwork().translate('mysql://root@n2')).toBe('mysql://root@10.0.0.2:7100');
});

test('the added password is masked', async () => {
  await createNetwork(PASSWORD).translate('postgres://postgres@n1');
  expect(redact(`login with ${PASSWORD} failed`)).not.toContain(PASSWORD);
});
