import { expect, test } from 'vitest';
import { findMachineSupport } from './machine-support.ts';

const INFO = {
  id: '',
  kernel: '',
  architecture: 'x86_64',
  host: '',
  security: '[name=seccomp]',
  version: '',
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
