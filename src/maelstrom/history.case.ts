/** Compact builders for test histories. */
import type { TestEvent } from './history.ts';

/** An operation as `[process, f, value, completion]`. Events are 1 ms apart, in list order. */
export type Op = readonly [
  process: number,
  f: string,
  asked: unknown,
  ending: 'fail' | 'info' | { readonly ok: unknown; readonly final?: true },
];

/** Builds a history in which no operations overlap. */
export function sequential(ops: readonly Op[]): TestEvent[] {
  return overlapping(ops.flatMap((op, i) => [['invoke', i, op] as const, ['end', i, op] as const]));
}

export function overlapping(
  steps: readonly (readonly ['invoke' | 'end', number, Op])[],
): TestEvent[] {
  const invoked = new Map<number, number>();
  return steps.map(([what, id, [process, f, input, ending]], index): TestEvent => {
    const final = typeof ending === 'object' && ending.final === true && { final: true as const };
    const common = { index, time: index * 1e6, process, f, node: `n${process % 3}`, ...final };
    if (what === 'invoke') {
      invoked.set(id, index);
      return { ...common, type: 'invoke', value: input };
    }
    const of = invoked.get(id) as number;
    if (typeof ending === 'object') return { ...common, type: 'ok', value: ending.ok, of };
    return { ...common, type: ending, value: input, error: 'net-timeout', of };
  });
}
