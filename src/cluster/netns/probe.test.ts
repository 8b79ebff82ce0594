/** Tests the probe on other kinds of machines by replacing the real programs with stubs. */
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  NETWORK_FEATURES,
  probeFeatures,
  WITHOUT_IPTABLES,
  type FeatureProbe,
} from './abilities.ts';
import { createNetwork } from './create-network.ts';
import { findNetnsBlocker, probeNetns } from './probe.ts';

const real = { path: process.env['PATH'], platform: process.platform };
let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'hermes-probe-'));
  for (const name of ['ip', 'ss', 'tc', 'mount', 'nsenter', 'iptables-restore', 'iptables-save'])
    program(name, 'exit 1');
  process.env['PATH'] = `${directory}:${real.path}`;
});
afterEach(() => {
  process.env['PATH'] = real.path;
  Object.defineProperty(process, 'platform', { value: real.platform });
  rmSync(directory, { recursive: true });
});

function program(name: string, script: string): void {
  writeFileSync(join(directory, name), `#!/bin/sh\n${script}\n`);
  chmodSync(join(directory, name), 0o755);
}

/** Returns the output that the process inside the namespaces would print. */
function inside(
  abilities: Partial<FeatureProbe['abilities']>,
  iptables: FeatureProbe['iptables'] = 'iptables',
): void {
  const all = Object.fromEntries(
    NETWORK_FEATURES.map((ability) => [ability, abilities[ability] ?? true]),
  );
  program('unshare', `echo '${JSON.stringify({ iptables, abilities: all })}'`);
}

describe('probeNetns', () => {
  test('returns the features probed inside and suggests fixes for failures', async () => {
    inside({ netem: 'qdisc kind is unknown' });
    const probe = await probeNetns();
    expect(findNetnsBlocker(probe)).toBeUndefined();
    expect(probe.iptables).toBe('iptables');
    expect(probe.abilities.netem).toMatchObject({
      reason: 'qdisc kind is unknown',
      fix: expect.stringContaining('sch_netem'),
    });
  });

  test('reports netns as unusable if rules cannot drop packets', async () => {
    inside({ drop: 'no table', loss: 'no table' }, null);
    expect(findNetnsBlocker(await probeNetns())).toMatchObject({
      reason: 'no table',
      fix: expect.stringContaining('modprobe -a nf_tables ip_tables'),
    });
  });

  test('does not blame the modules of the features that need iptables, if that fails', async () => {
    inside({ drop: 'no table', loss: WITHOUT_IPTABLES, copies: WITHOUT_IPTABLES }, null);
    const { loss, copies } = (await probeNetns()).abilities;
    const problem = { reason: expect.stringMatching(/^not probed/), fix: 'Fix iptables first.' };
    expect([loss, copies]).toEqual([problem, problem]);
  });

  test('reports the error and the usual fix if namespaces are forbidden', async () => {
    program('unshare', 'echo "unshare failed: Operation not permitted" >&2; exit 1');
    const probe = await probeNetns();
    expect(probe.privilege).toBeNull();
    const problem = findNetnsBlocker(probe);
    expect(problem?.reason).toContain('Operation not permitted');
    // Root is not advised to become root or to change settings for other users.
    if (userInfo().uid === 0)
      expect(problem?.fix).toMatch(/--cap-add SYS_ADMIN --cap-add NET_ADMIN/);
    else expect(problem?.fix).toMatch(/as root/i);
  });

  test('treats namespaces whose network carries no packets as unavailable', async () => {
    inside({ network: 'a packet did not arrive' });
    expect((await probeNetns()).privilege).toBeNull();
  });

  test('reports no namespaces outside Linux', async () => {
    Object.defineProperty(process, 'platform', { value: 'darwin' });
    expect(findNetnsBlocker(await probeNetns())).toMatchObject({
      reason: 'network namespaces require Linux',
      fix: expect.stringContaining('--runtime process'),
    });
  });
});

test('skips the other probes if the network cannot be created', async () => {
  program('mount', 'echo "mount: permission denied" >&2; exit 32');
  const { iptables, abilities } = await probeFeatures();
  expect(iptables).toBeNull();
  expect(abilities.network).toContain('permission denied');
  expect(new Set(NETWORK_FEATURES.slice(1).map((ability) => abilities[ability]))).toEqual(
    new Set(['not probed, because the network could not be created']),
  );
});

test('creates a network with one command for the hub and one per node', async () => {
  program('ip', `{ echo "ip $*"; cat; echo; } >> ${directory}/called.$$`);
  await createNetwork(['n1', 'n2']);
  const calls = new Set(
    readdirSync(directory)
      .filter((name) => name.startsWith('called.'))
      .map((name) => readFileSync(join(directory, name), 'utf8')),
  );
  expect(calls.size).toBe(3);
  const text = [...calls].join('\n');
  expect(text).toContain('link add p-n2 type veth peer name eth0 netns n2\n');
  expect(text).toContain('addr add 10.219.7.102/24 dev br0');
  expect(text).toMatch(/^ip -n n1 -batch -\nlink set lo up\naddr add 10.219.7.1\/24 dev eth0\n/m);
});
