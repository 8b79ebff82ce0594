/** Wraps a real target in a client that acknowledges one write without performing all of it. */
import type { Op, Value } from '../src/base/operation.ts';
import { FIRST_FRESH_KEY } from '../src/runner/clients/send.ts';
import type { Target } from '../src/cluster/target.ts';

export function withLostWrite(target: Target): Target {
  let hasLost = false;
  const isWrite = ({ f, key, value }: Op): boolean =>
    key < FIRST_FRESH_KEY &&
    (f === 'send' || f === 'enqueue' || JSON.stringify(value).includes('append'));
  return {
    ...target,
    inMode: (mode) => withLostWrite(target.inMode?.(mode) ?? target),
    async connect(node, signal) {
      const client = await target.connect(node, signal);
      return {
        ...client,
        async invoke(op, opSignal) {
          if (hasLost || !isWrite(op)) return client.invoke(op, opSignal);
          // A transfer keeps only one of its two appends.
          const half = op.f === 'txn' && { ...op, value: (op.value as readonly Value[]).slice(1) };
          const response = half ? await client.invoke(half, opSignal) : undefined;
          hasLost = true;
          return response;
        },
      };
    },
  };
}
