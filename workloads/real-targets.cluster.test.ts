/** Runs the bank, queue and log workloads on real servers, with and without a client that loses a write. */
import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { selectVariants } from '../src/base/cases.case.ts';
import { checkFile } from '../src/checkers/analyze/check-in-worker.ts';
import { start } from '../src/cli/start.case.ts';
import type { Results } from '../src/runner/run/results/results.ts';
import { findProgram } from '../src/cluster/target/find-program.ts';
import { testDirectory } from '../src/history/directory.case.ts';
import nats from '../targets/nats.ts';
import etcd from '../targets/etcd.ts';

const dir = testDirectory();
const FLAGS =
  '--nodes 1 --runtime process --nemesis none --ops 120 --concurrency 1 --seed 1 --json';

function writeLossyTarget(name: string): string {
  const quote = (path: string): string =>
    JSON.stringify(fileURLToPath(new URL(path, import.meta.url)));
  const path = join(dir, `lossy-${name}.ts`);
  const lines = [
    `import target from ${quote(`../targets/${name}.ts`)};`,
    `import { withLostWrite } from ${quote('lossy-target.case.ts')};`,
    'export default withLostWrite(target);',
  ];
  writeFileSync(path, lines.join('\n'));
  return path;
}

const RUNS = [
  { workload: 'bank', target: etcd, anomaly: undefined },
  { workload: 'bank', target: etcd, anomaly: 'wrong-total' },
  { workload: 'queue', target: nats, anomaly: undefined },
  { workload: 'queue', target: nats, anomaly: 'lost' },
  { workload: 'log', target: nats, anomaly: 'lost' },
];

for (const { workload, target, anomaly } of selectVariants(RUNS, 2))
  test.runIf(target.needs?.every(findProgram))(
    `${workload} on ${target.name} ${anomaly === undefined ? 'is valid' : `reports a lost write as ${anomaly}`}`,
    async () => {
      const name = anomaly === undefined ? target.name : writeLossyTarget(target.name);
      const argv = [
        'fuzz',
        '--target',
        name,
        '--workload',
        workload,
        '--store',
        dir,
        ...FLAGS.split(' '),
      ];
      const { stdout, stderr } = await start(argv, { HERMES_STATE: join(dir, 'state') }).ended;
      expect(stdout, stderr).not.toBe('');
      const { valid, anomalies, files } = JSON.parse(stdout) as Results;
      expect([valid, anomalies?.[0]?.type]).toEqual([anomaly === undefined, anomaly]);
      const report = files['report'] as string;
      expect(readFileSync(report, 'utf8')).toContain(anomaly ?? workload);
      const job = { path: join(dirname(report), 'history.jsonl'), request: {} };
      const { verdict } = await checkFile(job, { timeLimitS: 60, memoryMb: 512 });
      expect(verdict.valid).toBe(valid);
    },
  );
