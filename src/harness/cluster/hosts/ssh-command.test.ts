import { expect, test } from 'vitest';
import { sshCommand } from './ssh-command.ts';

test('a host stands behind all options, and nothing can be asked', () => {
  const command = sshCommand('m1', 'uname');
  expect(command[0]).toBe('ssh');
  expect(command.slice(-3)).toEqual(['--', 'm1', 'uname']);
  expect(command).toContain('BatchMode=yes');
  expect(command).toContain('ClearAllForwardings=yes');
});

test('a tunnel has an end on each side, in both directions', () => {
  const down = { here: '/here/in', there: '/there/in' };
  const up = { here: '/here/up', there: '/there/up' };
  const words = sshCommand('m1', 'uname', { down, up }).join(' ');
  expect(words).toContain('-L /here/in:/there/in -R /there/up:/here/up');
  expect(words).not.toContain('ClearAllForwardings');
});
