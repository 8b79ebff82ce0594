import { expect, test } from 'vitest';
import { createFlags, programFlags } from './container-flags.ts';

const SPEC = {
  name: 'hermes-a-n1',
  network: 'hermes-a',
  address: '10.219.20.1',
  image: 'hermes:x',
  labels: { 'hermes.cluster': 'a', 'hermes.node': 'n1' },
  role: 'network',
} as const;

test('grants a sandbox NET_ADMIN and no other capability', () => {
  const line = createFlags(SPEC).join(' ');
  expect(line).toContain('--cap-drop ALL --cap-add NET_ADMIN');
  expect(line.match(/--cap-add/g)).toHaveLength(1);
  expect(line).toContain('--security-opt no-new-privileges --read-only');
  expect(line).not.toMatch(/privileged|--volume|--pid |--network host|docker\.sock/);
  expect(line.endsWith(' hermes:x')).toBe(true);
});

test('labels the volume of a sandbox', () => {
  expect(createFlags(SPEC).join(' ')).not.toMatch(/--publish|--mount/);
  const line = createFlags({ ...SPEC, volume: { name: 'hermes-a-n1', labels: SPEC.labels } }).join(
    ' ',
  );
  expect(line).toContain('src=hermes-a-n1,dst=/data,"volume-label=hermes.cluster=a"');
});

test("runs a program without capabilities, sharing its sandbox's network and data", () => {
  const spec = { ...SPEC, sandbox: 's' };
  const program = { command: 'etcd', args: ['--name', 'n1'], env: { A: 'b c' } };
  const line = programFlags(spec, program);
  expect(line.join(' ')).toContain('--network container:s --volumes-from s');
  expect(line.join(' ')).not.toMatch(/--cap-add|--cpus|--memory/);
  expect(line).toContain('A=b c');
  expect(line.slice(-5)).toEqual(['--entrypoint', 'etcd', 'hermes:x', '--name', 'n1']);
  // The swap limit must prevent a container from exceeding its memory limit.
  const limited = programFlags({ ...spec, cpus: 0.5, memory: '256m' }, program);
  expect(limited.join(' ')).toContain('--cpus 0.5 --memory 256m --memory-swap 256m');
});
