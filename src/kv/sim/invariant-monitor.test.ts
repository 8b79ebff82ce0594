/**
 * Incremental invariant checking must find the same violation at the same step as checking everything after every step,
 * both without bugs and with each injectable bug.
 */
import { describe, expect, test } from 'vitest';
import { MEMBERSHIP_BUGS } from '../protocols/hermes/membership-bugs.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { SCRIPTED, SCRIPTED_OPTIONS, hermesScenario } from './hermes.case.ts';
import { drawMembership, RELIABLE, RELIABLE_OPTIONS } from './membership.case.ts';
import type { Scenario } from './scenario.case.ts';
import { type RunOptions, simulate } from './simulate.case.ts';

const SEEDS = 12;

/** Compares both checking modes, and returns the number of seeds that fail with the bug. */
function compare(
  protocol: Protocol,
  options: RunOptions,
  draw: (seed: number) => Scenario,
): number {
  let failed = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const runChecked = (checkAll: boolean): unknown => {
      const { failure, world } = simulate(protocol, draw(seed), {
        ...options,
        checkAll,
      });
      const { kind, name, step } = failure ?? {};
      return { kind, name, step, steps: world.stepId, hash: world.fingerprint.text };
    };
    const found = runChecked(false) as { readonly kind?: string };
    expect(found, `seed ${seed}`).toEqual(runChecked(true));
    if (found.kind === 'invariant') failed++;
  }
  return failed;
}

const SMALL = { nodes: [3], keys: [1, 3], requests: [20, 60] } as const;
const bugs = SCRIPTED.bugs.map(({ name }) => name);

describe('incremental checking finds the same violations as full checking', () => {
  test.each([[], ...bugs.map((name) => [name])])('with scripted views: %s', (...names) => {
    const injected = names.filter((name) => typeof name === 'string');
    const failed = compare(SCRIPTED, { ...SCRIPTED_OPTIONS, settle: false }, (seed) =>
      hermesScenario(seed, { ...SMALL, views: true, bugs: injected }),
    );
    if (injected.length === 0) expect(failed).toBe(0);
  });

  test.each([[], ...MEMBERSHIP_BUGS.map(({ name }) => [name])])(
    'with the membership service: %s',
    (...names) => {
      const injected = names.filter((name) => typeof name === 'string');
      const failed = compare(RELIABLE, { ...RELIABLE_OPTIONS, settle: false }, (seed) =>
        drawMembership(seed, { ...SMALL, bugs: injected }),
      );
      if (injected.length === 0) expect(failed).toBe(0);
    },
  );
});
