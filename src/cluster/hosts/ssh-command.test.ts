import { expect, test } from 'vitest';
import { sshCommand } from './ssh-command.ts';

test('puts the host after all options and disables prompts', () => {
  const command = sshCommand('m1', 'uname');
  expect(command[0]).toBe('ssh');
  expect(command.slice(-3)).toEqual(['--', 'm1', 'uname']);
  expect(command).toContain('BatchMode=yes');
  expect(command).toContain('ClearAllForwardings=yes');
});

test('forwards a socket in each direction for a tunnel', () => {
  const down = { here: '/here/in', there: '/there/in' };
  const up = { here: '/here/up', there: '/there/up' };
  const words = sshCommand('m1', 'uname', { down, up }).join(' ');
  expect(words).toContain('-L /here/in:/there/in -R /there/up:/here/up');
  expect(words).not.toContain('ClearAllForwardings');
});
