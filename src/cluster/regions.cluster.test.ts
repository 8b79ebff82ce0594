/** Tests the delays between regions on real links. Only lower bounds are asserted, so a busy machine cannot fail it. */
import { afterAll, expect, test } from 'vitest';
import { replicaTarget } from '../kv/target/replica.ts';
import { withSession } from '../runner/clients/send.ts';
import type { Injection } from '../nemesis/fault.ts';
import type { Target } from './target.ts';
import { usePrivateStateDirectory } from './lab.case.ts';
import { processRuntime } from './local/local-runtime.ts';

const state = usePrivateStateDirectory();
afterAll(() => state.remove());

const regions = {
  names: ['east', 'west'],
  roundTripMs: [
    [0, 80],
    [80, 0],
  ],
};
const target = replicaTarget({ protocol: 'abd' });

function open(system: Target) {
  const options = { name: 'regions', nodes: ['n1', 'n2'], links: 'proxy', regions } as const;
  return processRuntime.open(
    system,
    { ...options, clientTimeoutMs: 20_000 },
    () => {},
    new AbortController().signal,
  );
}

test('a link fault adds to the delay between regions, which remains after it is healed', async () => {
  const system = await open(target);
  const measureWriteMs = (): Promise<number> =>
    withSession(system, 'n1', async (send) => {
      for (;;) {
        const startNs = system.nowNs();
        const { type } = await send({ f: 'write', key: 1, value: 1 });
        if (type === 'ok') return (system.nowNs() - startNs) / 1e6;
      }
    });
  const fault: Injection = {
    id: 1,
    kind: 'link',
    shape: 'delay',
    atNs: 0,
    forNs: 1,
    nodes: [],
    links: [['n1', 'n2']],
    params: { delayMs: 50, jitterMs: 0 },
  };
  try {
    // A write takes two round trips. A timer may fire half a millisecond early on each of the four messages.
    expect(await measureWriteMs()).toBeGreaterThan(156);
    await new Promise((resolve) => system.inject(fault, resolve));
    expect(await measureWriteMs()).toBeGreaterThan(256);
    await new Promise((resolve) => system.undo(fault.id, resolve));
    expect(await measureWriteMs()).toBeGreaterThan(156);
  } finally {
    await system.stop();
  }
});

test('regions are rejected if neither the proxy nor the kernel can delay the links', async () => {
  await expect(open({ ...target, ports: ['peer'] })).rejects.toMatchObject({
    message: expect.stringContaining(
      'links of abd: its nodes connect to each other directly',
    ) as string,
    hint: expect.stringContaining('--runtime netns') as string,
  });
});
