/** The `unique-ids` workload, in which nodes generate globally unique IDs of any type. */
import type { TestEvent } from '../history.ts';
import { anything } from '../../cluster/wire/node-protocol/schema.ts';
import { jsonKey } from '../../cluster/wire/node-protocol/json.ts';
import { formatValue } from '../../cluster/wire/node-protocol/message.ts';
import { fromJson } from '../../history/formats/write-edn.ts';
import type { MaelstromWorkload } from './workload.ts';

const RESPONSE = { type: 'generate_ok', fields: { id: anything } };

export const uniqueIds: MaelstromWorkload = {
  name: 'unique-ids',
  summary: 'generate globally unique IDs',
  idempotent: new Set(),
  connect: (send) => ({ invoke: async () => (await send('generate', {}, RESPONSE))['id'] }),
  requests: () => ({ next: () => ({ f: 'generate', value: null }) }),
  check(history) {
    const byId = new Map<string, TestEvent[]>();
    let acknowledged = 0;
    let range: [unknown, unknown] | undefined;
    for (const event of history) {
      if (event.f !== 'generate' || event.type !== 'ok') continue;
      acknowledged++;
      byId.getOrInsertComputed(jsonKey(event.value), () => []).push(event);
      range = [
        range === undefined || isLess(event.value, range[0]) ? event.value : range[0],
        range === undefined || isLess(range[1], event.value) ? event.value : range[1],
      ];
    }
    const duplicates = [...byId.values()]
      .filter((events) => events.length > 1)
      .sort((a, b) => b.length - a.length);
    const valueOf = ([first]: readonly TestEvent[]): unknown => fromJson(first?.value);
    return {
      results: {
        'valid?': duplicates.length === 0,
        'attempted-count': history.filter(({ type, f }) => type === 'invoke' && f === 'generate')
          .length,
        'acknowledged-count': acknowledged,
        'duplicated-count': duplicates.length,
        duplicated: new Map(duplicates.slice(0, 48).map((same) => [valueOf(same), same.length])),
        range: (range ?? [null, null]).map(fromJson),
      },
      problems: duplicates.slice(0, 8).map((same) => {
        const [first, second] = same as [TestEvent, TestEvent];
        const subject =
          first.node === second.node ? `${first.node} twice` : `${first.node} and ${second.node}`;
        return {
          kind: 'duplicate-id',
          why: `The ID ${formatValue(first.value)} was returned by ${subject}${same.length > 2 ? `, ${same.length} times in total` : ''}.`,
          operations: [first.of as number, second.of as number],
        };
      }),
    };
  },
};

/** Compares integers of any size numerically, and other values by their JSON text. */
function isLess(a: unknown, b: unknown): boolean {
  const x = jsonKey(a);
  const y = jsonKey(b);
  if (/^-?\d+$/.test(x) && /^-?\d+$/.test(y)) return BigInt(x) < BigInt(y);
  return x < y;
}
