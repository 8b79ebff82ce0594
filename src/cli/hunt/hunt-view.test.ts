import { expect, test } from 'vitest';
import type { HuntProgress } from '../../search/hunt/hunt-result.ts';
import {
  DIAGNOSIS,
  group,
  manyGroups,
  progress,
  RECIPE,
  SHRUNK,
  unsafeHunt,
} from '../../report/hunt/hunt.case.ts';
import { openHuntView } from './hunt-view.ts';
import { liveLines } from './live-lines.ts';

async function plainLines(updates: readonly HuntProgress[]): Promise<string[]> {
  const lines: string[] = [];
  const view = await openHuntView({ live: false, note: (line) => void lines.push(line) });
  for (const update of updates) view.update(update);
  view.close();
  return lines;
}

test('prints one line for each new group, shrunk group and job limit', async () => {
  const shrunk = [group({ shrunk: SHRUNK })];
  const updates = [
    progress({ durationMs: 500, groups: [] }),
    progress({ durationMs: 1000, groups: [group()] }),
    progress({ durationMs: 2000, groups: [group({ count: 23 })] }, 2),
    progress({ durationMs: 3000, groups: shrunk }, 2),
    progress({ durationMs: 4000, groups: shrunk }),
  ];
  expect(await plainLines(updates)).toEqual([
    '1 s          ✘ new: lost-event: the first change',
    '2 s          now running 2 of 4 jobs, because the machine is overloaded',
    expect.stringMatching(/^3 s +shrank "lost-event: the first change" to 0 faults, 4 operations/),
    '4 s          now running 4 jobs',
  ]);
});

test('prints the cut at once, and a recipe when it is found and when it is confirmed', async () => {
  const states = [
    [],
    [{ ...RECIPE, confirmed: false }],
    [{ ...RECIPE, confirmed: false, tries: 10 }],
    [RECIPE],
  ];
  const updates = states.map((recipes, s) =>
    progress({ durationMs: s * 1000, groups: [], diagnosis: { ...DIAGNOSIS, recipes } }),
  );
  expect(await plainLines(updates)).toEqual([
    '0 s          crash first occurred after 1 fault (pause:one)',
    `1 s          recipe 1 repeats the failure (${RECIPE.symptom}): ${RECIPE.title}; ${RECIPE.again}`,
    '3 s          recipe 1 is confirmed: it failed in 7 of 9 new runs',
  ]);
});

test('prints the status at growing intervals of up to five minutes', async () => {
  const updates = Array.from({ length: 1000 }, (_, s) =>
    progress({ durationMs: s * 1000, groups: [] }),
  );
  const times = (await plainLines(updates)).map((line) => line.slice(0, 11).trim());
  expect(times.join(', ')).toBe(
    '10 s, 20 s, 40 s, 1 min 20 s, 2 min 40 s, 5 min 20 s, 10 min 20 s, 15 min 20 s',
  );
});

test('the live view shows the time, runs, jobs, tasks and groups', () => {
  expect(liveLines(progress({ durationMs: 150_400, groups: [group()] }, 2), 80, 24)).toEqual([
    'hunting in etcd 3.4.23, seed 7',
    '  time    █████░░░░░░░░░░░░░░░  2 min 30 s, 7 min 30 s left',
    '  runs    68 passed, 23 failed, 1 suspect, 4 wasted',
    '  jobs    2 of 4 jobs, because the machine is overloaded',
    '  run     12 s  seed 311 --workload watch',
    '  shrink   3 s  lost-event: the first change',
    '✘ new  22 ×  lost-event: the first change',
  ]);
});

test.each([2, 5, 6, 8, 24])('the live view fits a terminal with %d rows', (rows) => {
  expect(liveLines(progress({ groups: manyGroups(30) }), 40, rows)).toHaveLength(rows - 1);
});

test('both views neutralize control characters', async () => {
  const update = progress(unsafeHunt());
  const lines = [...(await plainLines([update])), ...liveLines(update, 80, 24)];
  expect(lines.join('')).not.toMatch(/\p{Cc}|\p{Bidi_Control}/u);
});
