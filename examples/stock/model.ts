/**
 * A custom model of an inventory. It defines the initial state and the effect of each operation.
 *
 *     hermes check history.jsonl --model examples/stock/model.ts
 */
import type { Model } from '../../src/api.ts';

/** The initial number of items in stock. */
export const GOODS = 20;

/** `order` removes the given number of items if enough are in stock, and `read` returns the number in stock. */
export default {
  name: 'stock',
  init: GOODS,
  step(goods, { f, value }, result) {
    if (f === 'read') return result.type !== 'ok' || result.value === goods ? goods : undefined;
    // Failed orders need no case here, because the checker never passes failed operations to the model.
    const left = goods - (value as number);
    return left < 0 ? undefined : left;
  },
  key: (goods) => goods,
} satisfies Model<number>;
