import { expect, test } from 'vitest';
import { checkHistory } from '../checkers/check.ts';
import { parseTestHistory } from '../checkers/history.case.ts';
import { formatMetrics } from './property-text.ts';
import { verdictLine, verdictText } from './verdict-text.ts';

const ADDED = `
  0 invoke append 1
  0 ok append 1 result=1
  1 invoke read`;
const GOOD = parseTestHistory(`${ADDED}\n1 ok read [1]`);
const LOST = parseTestHistory(`${ADDED}\n1 ok read []`);

test('a pass of properties alone does not claim linearizability', () => {
  const verdict = checkHistory(GOOD, { checkers: ['set', 'set-full'] });
  expect(verdictLine(verdict)).toBe(
    '✔ valid   2 operations on 1 key satisfy the properties set, set-full',
  );
  const text = verdictText({ verdict, history: GOOD });
  expect(text).toContain('property     ✔ set: elements 1, acknowledged 1, lost 0');
  expect(text).not.toContain('linearizable');
  expect(text).not.toContain('linearization');
});

test('reports both properties and linearizability', () => {
  const verdict = checkHistory(GOOD, { checkers: ['linearizable', 'stats'] });
  const text = verdictText({ verdict, history: GOOD });
  expect(text).toContain('2 operations on 1 key are linearizable');
  expect(text).toContain('property     ✔ stats: append ok 1 fail 0 info 0, read ok 1');
});

test('shows an anomaly with its operations and metrics', () => {
  const verdict = checkHistory(LOST, { checkers: ['set'], lastReadsFinal: true });
  const text = verdictText({ verdict, history: LOST });
  expect(text).toContain('✘ invalid   key 1: lost');
  expect(text).toMatch(/append 1 \(event 0\)\s+was\s+acknowledged/);
  expect(text).toContain('property     ✘ set: elements 1, acknowledged 1, lost 1');
});

test('formats metrics with their units', () => {
  const metrics = {
    okPercent: 66.6,
    stableMsP50: 2,
    stableMsMax: 1250,
    'read p99Ms': 0.5,
    neverRead: 1200,
  };
  expect(formatMetrics(metrics)).toEqual([
    'ok 66.6 %',
    'stable p50 2 ms max 1.25 s',
    'read p99 0.5 ms',
    'never read 1,200',
  ]);
});

test('explains why a property is undecided', () => {
  const verdict = checkHistory(GOOD, { checkers: ['total-queue'] });
  expect(verdictText({ verdict, history: GOOD })).toContain('property     ? total-queue');
});
