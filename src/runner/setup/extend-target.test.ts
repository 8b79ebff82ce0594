import { expect, test } from 'vitest';
import { extendTarget } from '../../api.ts';
import { configureTarget } from '../../cluster/target/configure-target.ts';
import { loadTarget, type BuiltInTargetName, TARGETS } from './user-modules.ts';

const setup = async (): Promise<void> => {};

test.each(TARGETS as BuiltInTargetName[])(
  'a member of %s is replaced in every mode',
  async (name) => {
    const target = await extendTarget(name, () => ({ setup }));
    expect(target.modes?.length).toBeGreaterThan(0);
    for (const mode of target.modes ?? []) {
      const configured = configureTarget(target, { mode: mode.name, operations: ['read'] });
      expect(configured).toMatchObject({ name, setup });
    }
    expect((await loadTarget(name)).value.setup).not.toBe(setup);
  },
);

test('the function receives the target of the selected mode', async () => {
  const node = { name: 'n1', places: [{ name: 'n1', ports: {} }] };
  const target = await extendTarget('nats', (nats) => ({
    program: (...args) => ({ ...nats.program!(...args), command: 'wrapper' }),
  }));
  const program = target.inMode?.('sync').program?.(node as never, {} as never);
  expect(program?.command).toBe('wrapper');
  expect(program?.files?.['nats.conf']).toContain('"sync_interval": "always"');
});

test("the user's own inMode is kept", async () => {
  const inMode = (): never => expect.unreachable();
  expect((await extendTarget('etcd', () => ({ inMode }))).inMode).toBe(inMode);
});

test.each(['etc', './mine.ts'])('rejects the name %s', async (name) => {
  await expect(extendTarget(name as never, () => ({}))).rejects.toThrow(`unknown target "${name}"`);
});
