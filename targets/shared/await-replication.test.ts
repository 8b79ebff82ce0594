import { expect, test } from 'vitest';
import type { Value } from '../../src/base/operation.ts';
import type { Target } from '../../src/cluster/target.ts';
import { parseAddresses } from '../../src/cluster/open-unmanaged.ts';
import { awaitReplication } from './await-replication.ts';

const nodes = parseAddresses('a:1,b:2', 'r', {});

/** Mocks a store in which `replicaRead` decides what n2 returns, given the latest value. */
function store(replicaRead: (latest: Value) => Value): Target['connect'] {
  let latest: Value = null;
  return async ({ name }) => ({
    async invoke({ f, value }) {
      if (f === 'write') latest = value;
      return name === 'n2' ? replicaRead(latest) : latest;
    },
    close: async () => {},
  });
}

test('waits until a lagging replica returns the marker', async () => {
  let reads = 0;
  const connect = store((latest) => {
    if (++reads === 1) throw new Error('no such table');
    return reads < 4 ? null : latest;
  });
  await awaitReplication(connect, nodes, new AbortController().signal);
  expect(reads).toBe(4);
});

test('names the replica and its error when the signal aborts', async () => {
  const abort = new AbortController();
  const connect = store(() => {
    abort.abort();
    throw new Error('no such table');
  });
  await expect(awaitReplication(connect, nodes, abort.signal)).rejects.toThrow(
    'n2 has not replicated the latest write: no such table',
  );
});
