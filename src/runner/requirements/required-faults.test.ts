import { expect, test } from 'vitest';
import { listGenerators } from '../../checkers/definition.case.ts';
import type { Requirement } from './requirement.ts';
import {
  type FaultEffect,
  type RequiredFault,
  findMissingFaults,
  listEffects,
  requireKinds,
  qualifyBatch,
} from './required-faults.ts';

const TRY_AGAIN = 'try a longer --time-limit, another seed, or --allow-missing-faults';
const named = (kind: string): RequiredFault => ({ kind, origin: 'named' });

test('a fault is missing unless one took effect on its nodes and none was missed, and any request makes it decisive', () => {
  const seen = new Set<string>();
  for (const r of listGenerators(300)) {
    const drawKind = (): string => r.pick(['kill', 'pause', 'link']);
    const required = Array.from({ length: r.between(1, 3) }, (): RequiredFault => ({
      kind: drawKind(),
      origin: r.pick(['named', 'drawn', 'default', 'default']),
      ...(r.chance(1, 3) && { nodes: ['n1', 'n2'] }),
    }));
    const effects = Array.from({ length: r.below(5) }, (): FaultEffect => ({
      kind: drawKind(),
      bitten: r.chance(2, 3),
      ...r.pick([{}, { nodes: ['n2'] }, { nodes: ['n3'] }]),
      ...r.pick([{}, {}, { counters: { dropped: 1 } }, { counters: { served: 0 } }]),
    }));
    const expected = new Map<string, string>();
    for (const { kind, nodes, origin } of required) {
      const own = effects.filter(
        (each) => each.kind === kind && (!nodes || each.nodes?.[0] === 'n2'),
      );
      const isMet =
        own.some(({ bitten }) => bitten) &&
        own.every(({ counters = {} }) => !('served' in counters));
      const name = nodes ? `${kind} of n1 or n2` : kind;
      const isEssential = (name: string) => ['kill', 'pause'].includes(name);
      const testsNothing =
        isEssential(kind) && !effects.some((each) => each.bitten && isEssential(each.kind));
      const level =
        origin === 'default' && !testsNothing ? (expected.get(name) ?? 'default') : 'requested';
      if (!isMet) expected.set(name, level);
      seen.add(isMet ? 'met' : `${origin} ${level}`);
    }
    const missing = findMissingFaults(required, effects).map(
      ({ name, level }) => [name, level] as const,
    );
    expect(new Map(missing), JSON.stringify({ required, effects })).toEqual(expected);
  }
  expect(seen).toEqual(
    new Set(['met', 'named requested', 'drawn requested', 'default default', 'default requested']),
  );
});

test('missing faults with the same level and remedy are described together, after the unsupported ones', () => {
  const required: RequiredFault[] = [
    named('kill'),
    named('pause'),
    { kind: 'messages', origin: 'default' },
    named('clock'),
    { ...named('clock'), unsupported: 'install faketime' },
  ];
  const effects = [
    { kind: 'pause', bitten: false },
    { kind: 'pause', bitten: false, error: 'no such process' },
  ];
  const common = { level: 'requested', reason: 'fault-not-applied', remedy: TRY_AGAIN };
  const both = {
    ...common,
    problem: 'kill and pause were requested but never took effect (no such process)',
    detail: { missing: ['kill', 'pause'] },
  };
  expect(findMissingFaults(required, effects)).toEqual([
    {
      ...common,
      name: 'clock',
      problem: 'no clock could be injected',
      remedy: 'install faketime',
      detail: { missing: ['clock'] },
    },
    { ...both, name: 'kill' },
    { ...both, name: 'pause' },
    {
      ...common,
      name: 'messages',
      level: 'default',
      problem: 'messages never took effect',
      remedy: 'try a longer --time-limit or another seed',
      detail: { missing: ['messages'] },
    },
  ]);
});

test('a fault during which the clients were served has its own remedy', () => {
  const effects = [
    { kind: 'kill', bitten: true, error: 'unrelated' },
    { kind: 'kill', bitten: false, counters: { served: 7 }, error: 'still served' },
  ];
  expect(findMissingFaults([named('kill')], effects)).toMatchObject([
    {
      problem: 'kill was requested but never took effect (still served)',
      remedy: 'start the server itself as the command of a node',
    },
  ]);
});

test('a custom fault is required and reported under its own name', () => {
  const kill = { kind: 'kill', shape: 'one' } as const;
  const flush = { kind: 'custom', shape: 'flush' } as const;
  expect(requireKinds([kill, flush, kill])).toEqual([
    { kind: 'kill', origin: 'drawn' },
    { kind: 'flush', origin: 'drawn' },
  ]);
  expect(
    listEffects([
      { ...kill, bitten: true },
      { fault: flush, bitten: false },
    ]),
  ).toMatchObject([
    { kind: 'kill', bitten: true },
    { kind: 'flush', bitten: false },
  ]);
});

test.each([
  [true, 'requested', 'unknown'],
  [true, 'default', true],
  [false, 'requested', false],
] as const)('a batch that is %s with a missing %s fault is %s', (valid, level, expected) => {
  const unmet = [{ name: 'kill', level } as Requirement];
  expect(qualifyBatch(valid, unmet)).toEqual({ valid: expected, toothless: ['kill'] });
});
