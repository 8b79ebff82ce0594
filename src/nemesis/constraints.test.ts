import { describe, expect, test } from 'vitest';
import type { NodeName } from '../base/operation.ts';
import { cut } from './draw.ts';
import type { Injection } from './fault.ts';
import { findViolation, REJOIN_NS } from './constraints.ts';

const names = (n: number): NodeName[] => Array.from({ length: n }, (_, i) => `n${i + 1}`);
const three = names(3);

const fault = (over: Partial<Injection> & Pick<Injection, 'kind' | 'shape'>): Injection => ({
  id: 1,
  atNs: 1e9,
  forNs: 1e9,
  nodes: [],
  links: [],
  params: {},
  ...over,
});

describe('constraint violations', () => {
  const later = (s: number) => ({ atNs: 1e9 + s * 1e9 });
  const kill = (node: NodeName, s = 0): Injection =>
    fault({ kind: 'kill', shape: 'one', nodes: [node], ...later(s) });

  test('include killing all nodes at once, or in turn before any has recovered', () => {
    expect(findViolation([fault({ kind: 'kill', shape: 'all', nodes: three })], three)).toMatch(
      /kill:all of n1 n2 n3 at 1.0 s may kill the last full member/,
    );
    expect(findViolation([kill('n1'), kill('n2', 2), kill('n3', 4)], three)).toMatch(
      /kill:one of n3/,
    );
    expect(findViolation([kill('n1'), kill('n2', 2), kill('n3', 3 + REJOIN_NS / 1e9)], three)).toBe(
      undefined,
    );
  });

  test('include killing the only nodes with the data while the rest are evicted', () => {
    const halves = fault({
      kind: 'partition',
      shape: 'halves',
      links: cut(['n1'], ['n2', 'n3']),
      forNs: 3e9,
    });
    const both = fault({ kind: 'kill', shape: 'majority', nodes: ['n2', 'n3'], ...later(2) });
    expect(findViolation([halves, both], three)).toMatch(/last full member/);
    expect(findViolation([halves, { ...both, nodes: ['n1', 'n2'] }], three)).toBeUndefined();
    expect(findViolation([{ ...halves, forNs: 0.3e9 }, both], three)).toBeUndefined();
    const paused = fault({ kind: 'pause', shape: 'one', nodes: ['n1'], forNs: 3e9 });
    expect(findViolation([paused, both], three)).toMatch(/last full member/);
  });

  test('include two kills during a rolling kill', () => {
    const roll = fault({ kind: 'kill', shape: 'rolling', nodes: three, forNs: 8e9 });
    expect(findViolation([roll], three)).toBeUndefined();
    expect(findViolation([roll, kill('n1', 2)], three)).toBeUndefined();
    expect(findViolation([roll], names(1))).toMatch(/last full member/);
    expect(findViolation([roll, kill('n1', 2), kill('n2', 3)], three)).toMatch(/last full member/);
  });

  test('include clock errors beyond the lease tolerance, but not wall clock skew', () => {
    const clock = (shape: string, params: Injection['params']): string | undefined =>
      findViolation([fault({ kind: 'clock', shape, nodes: ['n1'], params })], three);
    expect(clock('drift', { ratePpm: -5000 })).toMatch(/drifts a clock by -5000 ppm/);
    expect(clock('bump', { offsetMs: 500 })).toMatch(/by 500 ms at once/);
    expect(clock('skew', { offsetMs: 500 })).toBeUndefined();
  });

  test('include a fault that never ends', () => {
    expect(findViolation([{ ...kill('n1'), forNs: Infinity }], three)).toMatch(/never healed/);
  });
});
