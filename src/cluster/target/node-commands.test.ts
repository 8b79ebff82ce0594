import { expect, test } from 'vitest';
import type { Target } from '../target.ts';
import { formatServerCommand } from './node-commands.ts';
import type { NodeInfo } from './node-info.ts';

test("the server's command line is quoted, and its secrets are masked", () => {
  const args = ['--save', '', '--requirepass', "it's-private", '--peer=db://app:hunter22@n2'];
  const target = { program: () => ({ command: 'db', args }) } as unknown as Target;
  expect(formatServerCommand(target, [{ name: 'n1' } as NodeInfo])).toBe(
    "db --save '' --requirepass '***' '--peer=db://app:***@n2'",
  );
});
