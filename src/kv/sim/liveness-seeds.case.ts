/** Runs the liveness test over many seeds. That takes long, so several test files share the work. */
import { expect, test } from 'vitest';
import type { Config } from '../protocols/machine.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import { checkLiveness } from './liveness.case.ts';

/** An even seed has five nodes, and an odd one three. */
export async function findViolation(
  name: string,
  seed: number,
  bugs: string[] = [],
  options: Config['options'] = {},
): Promise<string | undefined> {
  const protocol = loadProtocol(name) as Protocol;
  const size = seed % 2 === 0 ? 5 : 3;
  // Checking the invariants takes longer than the simulation itself.
  const invariants = seed % 10 === 1 ? 1 : 0;
  return (await checkLiveness({ protocol, size, seed, bugs, options, invariants })).violation;
}

export function testLiveness(name: string, first: number, last: number, step = 1): void {
  const timeout = 60_000 + 20_000 * last;
  test(`${name} keeps its data and serves while a minority fails`, { timeout }, async () => {
    for (let seed = first; seed <= last; seed += step)
      expect(await findViolation(name, seed), `seed ${seed}`).toBeUndefined();
  });
}
