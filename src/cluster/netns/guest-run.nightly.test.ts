/** Most users' kernels have netem, so their plain run delays its links with tc instead of the link proxy. */
import { expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { AS_ORDINARY_USER, fuzzInGuest, GUEST_TIMEOUT_MS, IN_DOCKER } from './guest-run.case.ts';
import { canRunGuest } from './shaping-guest.case.ts';
import { findTool } from './tool.ts';

for (const [name, runtime, setup] of [
  ['of an ordinary user', 'netns', AS_ORDINARY_USER],
  ['in Docker', 'docker', IN_DOCKER],
] as const) {
  const directory = testDirectory();
  test.skipIf(!canRunGuest() || !setup.programs.every((program) => findTool(program)))(
    `a plain run ${name} delays packets with netem on a distribution's kernel`,
    async () => {
      const { results, faults } = await fuzzInGuest(setup, directory);
      expect(results).toMatchObject({ valid: true, runtime, left: [] });
      expect(results['handovers']).toBeGreaterThan(2);
      expect(faults.filter((fault) => 'error' in fault)).toEqual([]);
      // The link proxy would count frames instead.
      const delay = faults.find(({ shape }) => shape === 'delay');
      expect(delay).toMatchObject({
        bitten: true,
        counters: { packetsDelayed: expect.any(Number) },
      });
    },
    GUEST_TIMEOUT_MS + 120_000,
  );
}
