import { expect, test } from 'vitest';
import type { Results } from '../runner/run/results/results.ts';
import { sideBySide } from './side-by-side.ts';

const build = (path: string, version?: string) => ({
  path,
  sha256: 'a45de16600ea0000',
  ...(version !== undefined && { version }),
});
const run = {
  build: build('/usr/bin/etcd', '3.4.23'),
  valid: true,
  anomalies: [],
  outcomes: { ok: 1457, mismatch: 0, fail: 35, info: 53 },
  operations: { read: { p50Ms: 37.2 } },
  service: { longestGapMs: 3120, longestGapNode: 'n3' },
} as unknown as Results;

test('shows each difference between two builds in one row', () => {
  const other = {
    ...run,
    build: build('./etcd'),
    valid: false,
    anomalies: [{ type: 'nonlinearizable' }, { type: 'nonlinearizable' }],
    operations: { read: { p50Ms: null }, write: { p50Ms: 2 } },
  } as unknown as Results;
  expect(sideBySide([run, other])).toMatchInlineSnapshot(`
    "                /usr/bin/etcd  ./etcd
    version         3.4.23         -
    sha256          a45de16600ea   a45de16600ea
    verdict         ✔ valid        ✘ invalid
    anomalies       -              nonlinearizable
    ok              1,457          1,457
    mismatch        0              0
    fail            35             35
    info            53             53
    longest outage  3.12 s         3.12 s
    read, median    37.2 ms        -
    write, median   -              2 ms"
  `);
});
