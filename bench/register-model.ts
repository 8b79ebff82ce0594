/** A compare-and-set register as a user would write it, without the optional optimizations. */
import type { Model, Value } from '../src/api.ts';

const model: Model<Value> = {
  name: 'custom register',
  init: null,
  key: (state) => JSON.stringify(state),
  step(state, { f, value }, result) {
    if (f === 'read') return result.type !== 'ok' || result.value === state ? state : undefined;
    if (f === 'write') return value;
    const [from, to] = value as readonly Value[];
    return state === from ? to : undefined;
  },
};

export default model;
