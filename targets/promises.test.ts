/** Proves every promise in docs/reference/targets.md by breaking its promise in a valid recorded history. */
import { readdirSync, readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import {
  listChecks,
  listSystems,
  withPromises,
  type System,
} from '../scripts/docs/promises-page.ts';
import type { Mode } from '../src/base/mode.ts';
import { checkHistory } from '../src/checkers/check.ts';
import type { Verdict } from '../src/checkers/verdict.ts';
import { planMode } from '../src/runner/plan/plan-checks.ts';
import type { Plan } from '../src/runner/plan/plan.ts';
import { loadWorkload } from '../src/runner/setup/user-modules.ts';
import { buildHeader } from '../src/runner/plan/history-header.ts';
import type { History } from '../src/history/event.ts';
import { parseHistory } from '../src/history/read.ts';
import { injectViolations, nameRecording, RECORDINGS, selectWorkload } from './promises.case.ts';

const FILES = readdirSync(RECORDINGS).toSorted();

/**
 * Returns the history that was recorded in the mode, with the header that a run gets today. A mode without a recording
 * (see bench/record-promises.ts) borrows one from the strongest system that has the workload.
 */
async function loadHistory(system: System, mode: Mode, workload: string): Promise<History> {
  const names = [
    nameRecording(system, mode, workload),
    `etcd.linearizable.${workload}.`,
    `.${workload}.`,
  ];
  const [file = ''] = names.flatMap((name) => FILES.filter((each) => each.includes(name)));
  const { history } = parseHistory(gunzipSync(readFileSync(RECORDINGS + file)).toString(), file);
  const plan = planMode(mode.name, { modes: system.modes, system: system.name }) as Plan;
  return {
    ...history,
    header: { hermes: 1, ...buildHeader(plan, (await loadWorkload(workload)).value) },
  };
}

function isRejectedBy(check: string, verdict: Verdict): boolean {
  if (verdict.valid !== false) return false;
  const { anomalies, consistency, properties = [] } = verdict;
  if (consistency !== undefined) return consistency.refuted.includes(check);
  if (check === 'linearizable') return anomalies.some(({ type }) => type === 'nonlinearizable');
  return properties.some(({ name, valid }) => name === check && valid === false);
}

test('the page is up to date (npm run docs regenerates it)', async () => {
  const page = readFileSync(new URL('../docs/reference/targets.md', import.meta.url), 'utf8');
  expect(page).toBe(await withPromises(page));
});

describe.each(await listSystems())('--$flag $name', (system) => {
  const rows = system.modes.flatMap((mode) => listChecks(mode).map((check) => ({ mode, check })));

  test.each(rows)('$mode.name: $check', async ({ mode, check }) => {
    const workload = selectWorkload(check);
    const history = await loadHistory(system, mode, workload);
    expect(checkHistory(history).valid).toBe(true);
    const violations = injectViolations(history, workload);
    expect(violations.some((violation) => violation.isForbiddenBy(check))).toBe(true);
    for (const { name, history: mutant, isForbiddenBy } of violations)
      if (isForbiddenBy(check)) expect(isRejectedBy(check, checkHistory(mutant)), name).toBe(true);
      // A mode must not be held to more than it promises.
      else if (!listChecks(mode).some(isForbiddenBy))
        expect(checkHistory(mutant).valid, name).toBe(true);
  });

  test('every mode checks its updates, unless it has only messages', () => {
    for (const { promises, unconditional = [] } of system.modes) {
      const ordersUpdates = promises.some((name) => name.startsWith('linearizable'));
      expect(ordersUpdates || promises.every((name) => selectWorkload(name) === 'queue')).toBe(
        true,
      );
      expect(promises).toEqual(expect.arrayContaining([...unconditional]));
    }
  });
});
