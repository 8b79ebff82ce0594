/** Compares the search, which relies on the model's lookahead and traits, with brute force on the plain model. */
import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { type Random, random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { checkHistory } from '../check.ts';
import type { Model } from '../checker.ts';
import { interpretCalls } from '../interpretation.ts';
import { bruteForce } from '../linearizability/brute-force.ts';
import { toCalls } from '../properties/check-property.ts';
import { versionedModel } from './versioned-register.ts';

type Step = Pick<HistoryEvent, 'type' | 'f' | 'value' | 'result' | 'mismatch'>;

/** Runs three clients against a store that sometimes reports or accepts a wrong version. */
function randomEvents(r: Random, isConsecutive: boolean): HistoryEvent[] {
  let value: number | null = null;
  let version: number = 0;
  let next: number = 1;
  const hasDeletes = r.chance(1, 4);
  const isUnique = r.chance(3, 4);
  const blurred = (): number => Math.max(0, version + (r.chance(1, 5) ? r.below(3) - 1 : 0));
  const run = (): Step => {
    const f = r.pick([
      'read',
      'write',
      'cas-version',
      'cas-version',
      hasDeletes ? 'delete' : 'read',
    ]);
    if (f === 'read') return { type: 'ok', f, value, result: blurred() };
    const expected = blurred();
    const written = isUnique ? next++ : r.below(2);
    const step = {
      f,
      value: f === 'delete' ? null : f === 'write' ? written : [expected, written],
    };
    if (f === 'cas-version' && (expected !== version) !== r.chance(1, 8))
      return { ...step, type: 'fail', mismatch: true };
    [value, version] =
      f === 'delete' ? [null, 0] : [written, version + (isConsecutive ? 1 : 1 + r.below(2))];
    return {
      ...step,
      type: r.chance(1, 6) ? 'info' : 'ok',
      ...(f !== 'delete' && r.chance(1, 3) && { result: version }),
    };
  };
  const events: HistoryEvent[] = [];
  const open = new Map<number, Step>();
  const add = (process: number, step: Step): unknown =>
    events.push({ index: events.length, time: 0, process, ...step });
  for (let invoked = 0; invoked < 7 || open.size > 0;) {
    const process = r.below(3);
    const pending = open.get(process);
    if (pending !== undefined) add(process, pending);
    if (open.delete(process) || invoked++ >= 7) continue;
    const step = run();
    open.set(process, step);
    add(process, { type: 'invoke', f: step.f, value: step.f === 'read' ? null : step.value });
  }
  return events;
}

test.each([true, false])('consecutive versions: %s', (isConsecutive) => {
  const plain = versionedModel(isConsecutive, null) as Model;
  const verdicts = new Set<unknown>();
  for (let i = 0; i < cases(400); i++) {
    const events = randomEvents(random(`versions/${isConsecutive}/${i}`), isConsecutive);
    const history = { header: { hermes: 1 }, events, nemesis: [] } as const;
    const verdict = checkHistory(history, { model: plain.name, checkers: ['linearizable'] });
    if (verdict.valid === 'unknown' && verdict.reason === 'nothing-to-check') continue;
    const expected = bruteForce(interpretCalls(toCalls(history).all, {}).calls, plain);
    expect(verdict.valid, `${i}: ${JSON.stringify(events)}`).toBe(expected);
    verdicts.add(verdict.valid);
  }
  expect(verdicts.size).toBe(2);
});
