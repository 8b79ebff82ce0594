import { expect, test } from 'vitest';
import { findMachineSupport } from './machine-support.ts';

const INFO = {
  id: '',
  kernel: '',
  architecture: 'x86_64',
  host: '',
  security: '[name=seccomp]',
  version: '',
  system: 'Ubuntu 24.04 LTS',
};

test('an ordinary engine supports every disk and clock fault', () => {
  expect(findMachineSupport(INFO)).toEqual({ mount: true, files: true, clock: true });
});

test('a rootless Arm engine supports only file damage', () => {
  const info = { ...INFO, architecture: 'aarch64', security: '[name=seccomp name=rootless]' };
  expect(findMachineSupport(info)).toEqual({
    mount: expect.stringMatching(/rootless.*--docker-host/),
    files: true,
    clock: expect.stringMatching(/aarch64.*--docker-host/),
  });
});

test('Docker Desktop cannot propagate the mounts of disk faults', () => {
  expect(findMachineSupport({ ...INFO, system: 'Docker Desktop' })).toEqual({
    mount: expect.stringMatching(/Docker Desktop.*mount propagation.*--docker-host/),
    files: true,
    clock: true,
  });
});
