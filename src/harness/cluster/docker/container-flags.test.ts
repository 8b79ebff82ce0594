import { expect, test } from 'vitest';
import { sidecarFlags, createFlags } from './container-flags.ts';

const SPEC = {
  name: 'hermes-a-n1',
  network: 'hermes-a',
  address: '10.219.20.1',
  image: 'hermes:x',
  labels: { 'hermes.cluster': 'a', 'hermes.node': 'n1' },
  role: 'hub',
} as const;

test('grants the hub NET_ADMIN and no other capability', () => {
  const line = createFlags(SPEC).join(' ');
  expect(line).toContain('--cap-drop ALL --user 0:0 --cap-add NET_ADMIN');
  expect(line.match(/--cap-add/g)).toHaveLength(1);
  expect(line).toContain('--security-opt no-new-privileges --read-only');
  expect(line).not.toMatch(/privileged|--volume|--pid |--network host|docker\.sock/);
  expect(line.endsWith(' hermes:x')).toBe(true);
});

test('adds limit and volume flags only when requested', () => {
  expect(createFlags(SPEC).join(' ')).not.toMatch(/--cpus|--memory|--publish|--mount/);
  const full = createFlags({
    ...SPEC,
    volume: 'hermes-a-n1',
    cpus: 0.5,
    memory: '256m',
  });
  // The swap limit must prevent a container from exceeding its memory limit.
  expect(full.join(' ')).toContain('--cpus 0.5 --memory 256m --memory-swap 256m');
  expect(full.join(' ')).toContain('src=hermes-a-n1,dst=/data,"volume-label=hermes.cluster=a"');
});

test("runs an external system without capabilities, sharing its node's network and data", () => {
  const spec = { ...SPEC, name: 'p', beside: 'hermes-a-n1', cpus: 0.5, memory: undefined };
  const line = sidecarFlags({ ...spec, env: { A: 'b c' } }, ['etcd', '--name', 'n1']);
  expect(line.join(' ')).toContain('--network container:hermes-a-n1 --volumes-from hermes-a-n1');
  expect(line).not.toContain('--cap-add');
  expect(line).toContain('A=b c');
  expect(line.slice(-5)).toEqual(['--entrypoint', 'etcd', 'hermes:x', '--name', 'n1']);
});
