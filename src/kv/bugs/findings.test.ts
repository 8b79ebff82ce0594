/** Checks the findings against recorded runs, so that the verdicts do not depend on which systems are installed. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { checkHistory } from '../../checkers/check.ts';
import { parseHistory } from '../../history/read.ts';
import { loadNemesis } from '../../runner/setup/user-modules.ts';
import { findingArguments } from './finding-arguments.ts';
import { getFinding } from './findings.ts';
import { SYSTEM_FINDINGS } from '../../search/findings/system-findings.ts';
import logGap from '../../search/findings/zookeeper-log-gap.ts';

const ANOMALIES: Readonly<Record<string, string>> = {
  'postgres-write-skew': 'G2-item',
  'postgres-long-fork': 'long-fork',
  'mariadb-lost-update': 'G-single-item',
  'galera-read-skew': 'G-single-item',
};

test.each(SYSTEM_FINDINGS)('$name', ({ name, anomaly }) => {
  expect(anomalyTypes(`findings/${name}`)).toContain(
    anomaly ?? ANOMALIES[name] ?? 'nonlinearizable',
  );
});

test('the recorded histories in histories/found', () => {
  expect(anomalyTypes('found/postgres-serializable')).toEqual(['G2-item']);
  expect(anomalyTypes('found/zookeeper-lost-writes')).toEqual(['nonlinearizable']);
});

test('zookeeper-lost-writes uses a nemesis that fits two rounds into the time limit', async () => {
  const args = await findingArguments(getFinding('zookeeper-lost-writes').run);
  const flag = (name: string): string => args[args.indexOf(name) + 1] as string;
  expect((await loadNemesis(flag('--nemesis'))).value.name).toBe(logGap.name);
  const options = { durationNs: Number(flag('--time-limit')) * 1e9, intervalNs: undefined };
  const round = [['n3'], ['n1', 'n2'], 'leader'];
  const faults = logGap.schedule(random(1), ['n1', 'n2', 'n3'], options);
  expect(faults.map(({ nodes }) => nodes)).toEqual([...round, ...round]);
});

function anomalyTypes(name: string): readonly string[] {
  const file = new URL(`../../../histories/${name}.jsonl.gz`, import.meta.url);
  const { history } = parseHistory(gunzipSync(readFileSync(file)).toString('utf8'), name);
  const verdict = checkHistory(history, { verify: true });
  expect(verdict.valid).toBe(false);
  return 'anomalies' in verdict ? verdict.anomalies.map(({ type }) => type) : [];
}
