/**
 * Records the missing histories of `histories/promises`: a short valid run for each mode of the built-in protocols and
 * the installed targets. `node bench/record-promises.ts etcd raft` records only those systems.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { listChecks, listSystems } from '../scripts/docs/promises-page.ts';
import { fuzz } from '../src/extensions/fuzz.ts';
import { nameRecording, RECORDINGS, selectWorkload } from '../targets/promises.case.ts';

const store = mkdtempSync(join(tmpdir(), 'hermes-promises-'));
const SHORT_RUN = {
  ops: 60,
  keys: 4,
  concurrency: '3',
  rate: '50',
  nemesis: ['none'],
  seed: 1,
  store,
};
const names = process.argv.slice(2);

for (const system of await listSystems()) {
  const { flag, name, modes } = system;
  if (flag === 'address' || flag === 'client' || (names.length > 0 && !names.includes(name)))
    continue;
  const subject =
    flag === 'target' ? { system: name } : { protocol: name, runtime: 'sim', nodes: 3 };
  for (const mode of modes)
    for (const workload of new Set(listChecks(mode).map(selectWorkload))) {
      const file = nameRecording(system, mode, workload);
      if (existsSync(RECORDINGS + file)) continue;
      try {
        // Debian's etcd has a bug that compactions expose to watchers.
        const mix = workload === 'watch' ? 'put=1' : undefined;
        const { verdict, dir } = await fuzz({
          ...SHORT_RUN,
          ...subject,
          mode: mode.name,
          workload,
          mix,
        });
        if (verdict.valid === true)
          writeFileSync(RECORDINGS + file, gzipSync(readFileSync(join(dir, 'history.jsonl'))));
        console.log(`${file}: valid is ${verdict.valid}`);
      } catch (error) {
        console.log(`${file}: ${(error as Error).message}`);
      }
    }
}
rmSync(store, { recursive: true });
