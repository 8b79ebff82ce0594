import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import type { Value } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../event.ts';
import { canonicalForm, unifyForms } from './canonical-text.ts';

const SCALARS = [1, 2, '1', '2', '01', 'a', '\u00e9', 'e\u0301'];

test('replaces a string if and only if its canonical form occurs among the values, or among the keys', () => {
  for (let i = 0; i < cases(300); i++) {
    const r = random(`unify-forms/${i}`);
    const rows = Array.from({ length: 3 }, () => ({
      key: r.pick(SCALARS),
      value: [r.pick(SCALARS)],
      result: r.pick([null, ...SCALARS]),
    }));
    const unify = (x: Value, all: readonly Value[]): Value => {
      const form = typeof x === 'string' ? canonicalForm(x) : undefined;
      return form !== undefined && all.includes(form) ? form : x;
    };
    const keys = rows.map(({ key }) => key);
    const values = rows.flatMap(({ value, result }) => [...value, result]);
    const events = rows.map((row, index): HistoryEvent => ({
      ...row,
      index,
      process: 0,
      type: 'ok',
      f: 'add',
      time: 0,
    }));
    const { history } = unifyForms({ header: { hermes: 1 }, events, nemesis: [] }, false);
    expect(history.events, `seed ${i}`).toMatchObject(
      rows.map(({ key, value, result }) => ({
        key: unify(key, keys),
        value: value.map((each) => unify(each, values)),
        result: unify(result, values),
      })),
    );
  }
});
