/** Tests link faults through the `System` interface, on real replicas in every available runtime. */
import { afterAll } from 'vitest';
import { linksConform } from './link-faults.case.ts';
import { netnsSkipReason, usePrivateStateDirectory } from './lab.case.ts';
import { RUNTIMES } from './runtimes.ts';
import { replicaTarget } from '../kv/target/replica.ts';

const state = usePrivateStateDirectory();
const unavailable = await netnsSkipReason();
afterAll(() => state.remove());

for (const [runtime, links] of [
  ['process', 'proxy'],
  ['netns', 'proxy'],
  ['netns', 'direct'],
] as const) {
  linksConform({
    name: `${runtime}, ${links}`,
    open: () =>
      RUNTIMES[runtime].open(
        replicaTarget({ protocol: 'hermes' }),
        {
          name: `links-${runtime}-${links}`,
          nodes: ['n1', 'n2', 'n3'],
          links,
        },
        () => {},
        new AbortController().signal,
      ),
    unavailable: runtime === 'process' ? undefined : unavailable,
  });
}
