/**
 * Measures the longest outage of each protocol under each fault, in the simulator.
 *
 *     node bench/outages.ts [--protocols hermes,raft] [--faults dead,deaf] [--seeds 24]
 *
 * A fault lasts for eight seconds, on the leader or another node of three or five. The outage is the longest time for which
 * a node of the best majority completed no update of a key. It exits with 1 if any other property is violated.
 */
import { parseArgs } from 'node:util';
import { loadProtocol, PROTOCOL_NAMES } from '../src/kv/protocols/protocols.ts';
import type { Protocol } from '../src/kv/protocols/protocol.ts';
import { STATIC_FAULTS, measureOutage } from '../src/kv/sim/outages.case.ts';

const { values } = parseArgs({
  options: {
    protocols: { type: 'string', default: PROTOCOL_NAMES.filter((name) => name !== 'solo').join() },
    faults: { type: 'string', default: Object.keys(STATIC_FAULTS).join() },
    seeds: { type: 'string', default: '24' },
  },
});
const faults = values.faults.split(',') as (keyof typeof STATIC_FAULTS)[];

console.log(`| Protocol | ${faults.join(' | ')} |\n| --- |${' ---: |'.repeat(faults.length)}`);
for (const name of values.protocols.split(',')) {
  const cells: string[] = [];
  for (const fault of faults) {
    let longestMs = 0;
    for (let seed = 1; seed <= Number(values.seeds); seed++) {
      const { outageMs, violation } = await measureOutage(
        loadProtocol(name) as Protocol,
        fault,
        seed,
      );
      longestMs = Math.max(longestMs, outageMs);
      if (violation === undefined) continue;
      console.error(`${name}, ${fault}, seed ${seed}: ${violation}`);
      process.exitCode = 1;
    }
    cells.push((longestMs / 1000).toFixed(1));
  }
  console.log(`| \`${name}\` | ${cells.join(' | ')} |`);
}
