/**
 * A custom checker, which verifies that order numbers are assigned without gaps. A checker receives the whole history
 * and returns a verdict (valid, invalid or unknown), with the operations involved in each anomaly.
 *
 *     hermes check history.jsonl --checker examples/stock/checker.ts
 */
import type { Checker } from '../../src/api.ts';

export default {
  name: 'no-gaps',
  check({ events }) {
    const orders = events.filter(({ f }) => f === 'order');
    const succeeded = orders.filter(({ type }) => type === 'ok');
    if (succeeded.length === 0) return { valid: 'unknown', why: 'No order succeeded.' };
    // An indeterminate order may have consumed a number.
    const indeterminate = orders.filter(({ type }) => type === 'info').length;
    const last = Math.max(...succeeded.map(({ result }) => Number(result)));
    if (last <= succeeded.length + indeterminate) return { valid: true };
    return {
      valid: false,
      anomalies: [
        {
          type: 'gap',
          why: `Order number ${last} was assigned, but only ${succeeded.length} orders succeeded and ${indeterminate} are indeterminate.`,
          operations: orders.filter(({ type }) => type === 'invoke').map(({ index }) => index),
        },
      ],
    };
  },
} satisfies Checker;
