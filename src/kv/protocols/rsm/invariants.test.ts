import { describe, expect, test } from 'vitest';
import type { GlobalState } from '../machine.ts';
import { LOG_GHOST, type LogGhost, logInvariants } from './invariants.ts';
import { isMajorityForEntry, type MemberLog } from './member-log.ts';
import { initialMembers } from './members.ts';

const TERM = 2;

type Node = MemberLog & { readonly leads: number | undefined };

/** Builds a node that has or lacks the only committed entry, with only the fields that the invariant reads. */
function node(self: number, voters: number[], has: boolean, leads?: number): Node {
  const members = initialMembers(voters);
  const entries = has ? [{ term: TERM }] : [];
  const log = { base: { index: 0, term: 0 }, entries, written: entries.length };
  return {
    config: { self },
    members,
    baseMembers: members,
    changed: 0,
    leads,
    ...log,
  } as unknown as Node;
}

/** Checks a global state without messages or clocks, which the invariant does not read. */
function check(...nodes: Node[]) {
  const ghost = { ...LOG_GHOST.init(), names: [TERM], knownIn: TERM };
  const invariants = logInvariants<Node>({ leads: (s) => s.leads, isMajority: isMajorityForEntry });
  return invariants['majority-holds']?.({ nodes, ghost } as unknown as GlobalState<
    Node,
    unknown,
    LogGhost
  >);
}

describe('majority-holds', () => {
  test('requires a majority of the configuration of the leader that committed the entry', () => {
    expect(check(node(0, [0, 1], false), node(1, [0, 1], true, TERM))).toMatch(/missing at n1$/);
    expect(check(node(0, [0, 1], false), node(1, [0, 1, 2], true, TERM))).toBeUndefined();
  });

  test('allows for a configuration that only a crashed leader knew', () => {
    expect(check(node(0, [0, 1], false), node(2, [0, 1], true))).toBeUndefined();
    expect(check(node(0, [0, 1], false), node(1, [0, 1], true, TERM + 1))).toBeUndefined();
    expect(check(node(0, [0, 1, 2, 3], false), node(2, [0, 1, 2], false))).toBeUndefined();
  });

  test('fails without a leader if the nodes that lack the entry could elect one', () => {
    expect(check(node(0, [0, 1, 2], false), node(2, [0, 1, 2], false))).toMatch(/at n1, n3$/);
  });
});
