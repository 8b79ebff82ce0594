/**
 * Jepsen's `stats` checker, which counts the outcomes of each operation type. A type that never succeeded was not
 * tested, so the verdict is unknown even if all other types succeeded.
 */
import { isFailed, isOk } from '../calls.ts';
import { type Property, countKeys } from './property.ts';

/** The operations of Jepsen's Kafka workload that need not succeed. A crash is always indeterminate. */
const EXEMPT: ReadonlySet<string> = new Set(['crash', 'debug-topic-partitions']);

export const stats: Property = {
  name: 'stats',
  demands: 'every operation type succeeded at least once',
  requires: 'It requires at least one operation.',

  check({ all }) {
    const kinds = new Map<string, { ok: number; fail: number; info: number }>();
    all.forEach((call) => {
      const kind = kinds.getOrInsertComputed(call.invoke.f, () => ({ ok: 0, fail: 0, info: 0 }));
      kind[isOk(call) ? 'ok' : isFailed(call) ? 'fail' : 'info']++;
    });
    const metrics = Object.fromEntries(
      [...kinds].flatMap(([f, kind]) =>
        Object.entries(kind).map(([type, n]) => [`${f} ${type}`, n]),
      ),
    );
    const untested = [...kinds].filter(([f, { ok }]) => ok === 0 && !EXEMPT.has(f));
    const explanation = untested
      .map(
        ([f, { fail, info }]) =>
          `none of the ${fail + info} ${f} operations succeeded (${fail} failed, ${info} indeterminate)`,
      )
      .join('; ');
    return {
      observed: all.length,
      keys: countKeys({ all }),
      anomalies: [],
      figures: metrics,
      ...(untested.length > 0 && { inapplicable: `${explanation}, so they were not tested.` }),
    };
  },
};
