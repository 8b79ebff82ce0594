/** Most users' kernels have netem, so their plain run delays its links with tc instead of the link proxy. */
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { AS_ORDINARY_USER, fuzzInGuest, GUEST_TIMEOUT_MS } from './guest-run.case.ts';
import { canRunGuest } from './shaping-guest.case.ts';

const directory = testDirectory();

test.skipIf(!canRunGuest())(
  "an ordinary user's plain run on a distribution's kernel delays packets with netem",
  async () => {
    const { results, faults } = await fuzzInGuest(
      { ...AS_ORDINARY_USER, flags: '--seed 1' },
      directory,
    );
    expect(results).toMatchObject({ valid: true, runtime: 'netns', left: [] });
    expect(results['handovers']).toBeGreaterThan(2);
    expect(faults.filter((fault) => 'error' in fault)).toEqual([]);
    // The link proxy would count frames instead.
    const [delay] = faults.filter(({ shape }) => shape === 'delay');
    expect(delay).toMatchObject({ bitten: true, counters: { packetsDelayed: expect.any(Number) } });
  },
  GUEST_TIMEOUT_MS + 120_000,
);
