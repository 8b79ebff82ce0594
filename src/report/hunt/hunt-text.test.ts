import { expect, test } from 'vitest';
import type { HuntResult } from '../../search/hunt/hunt-result.ts';
import { formatElapsed } from '../../base/format.ts';
import { formatHunt } from './hunt-text.ts';
import {
  DIAGNOSIS,
  group,
  hunt,
  HUNT_ID,
  manyGroups,
  RECIPE,
  RUN_ID,
  SHRUNK,
  unsafeHunt,
} from './hunt.case.ts';

const format = (result: HuntResult, verbose = false): string => formatHunt(result, { verbose });

test('leads with the recipes, and lists the signatures that they match briefly', () => {
  const dir = `histories/${HUNT_ID}`;
  expect(format(hunt({ groups: [group({ shrunk: SHRUNK })], diagnosis: DIAGNOSIS }))).toContain(`\
✘ invalid   1 new signature in 96 runs

1 recipe matches 9 of 11 failures

1 kill:one, then power:one on the same node
  shows        lost-event: the first change
  faults       kill:one for 90 ms
               power:one for 120 ms
  workload     watch, 6 clients on 3 nodes
  fails        7 of 9 runs, in about 12 s
  control      0 of 6 without power:one: needed
               3 of 6 without kill:one: not established
  repeat       hermes replay ${dir}/recipe-1
  bug report   hermes report ${dir}/recipe-1 \\
                 --markdown

  unexplained  crash (2 runs), after 1 fault (pause:one); the time ran out
               hermes shrink \\
                 ${dir}/${RUN_ID}

✘ new          lost-event: the first change
               22 runs, first after 49 s; see recipe 1
`);
});

test('refers to a recipe only for the signatures that it showed', () => {
  const signatures = ['stale', 'lost'];
  const recipes = [['divergent'], ['stale']].map((shows) => ({ ...RECIPE, shows, signatures }));
  const groups = signatures.map((signature) => group({ signature }));
  expect(format(hunt({ groups, diagnosis: { ...DIAGNOSIS, recipes } }))).toContain(`\
✘ new          stale
               22 runs, first after 49 s; see recipe 2
✘ new          lost
               22 runs, first after 49 s; matched by recipes 1 and 2, whose runs
               did not show it
  example      A watch from revision 12 omitted the change at revision 12.
`);
});

test('shows a failure with its smallest run, its commands and the coverage', () => {
  const run = `histories/${HUNT_ID}/${RUN_ID}`;
  expect(format(hunt({ groups: [group({ shrunk: SHRUNK })] }))).toBe(`\
✘ invalid   1 new failure in 96 runs

✘ new          lost-event: the first change
  occurred in  22 runs, first after 49 s
  example      A watch from revision 12 omitted the change at revision 12.
  in common    workload watch, operation compact
  smallest run 0 faults, 4 operations, 1 key, 2 clients, 1 node; failed in 8 of
               10 replays
  diagram      ${run}/shrunk/diagram.txt
  replay       hermes replay \\
                 ${run}/shrunk
  repeat       hermes fuzz --target etcd --workload watch \\
                 --nemesis kill:all,partition --nodes 3 --seed 304
  report       ${run}/report.html

  to accept    A failure's heading is its signature. Add it as a line to a file
               and pass --known FILE, so that it no longer affects the verdict.

  tested       etcd 3.4.23, process runtime, 10 min
  runs         68 passed, 23 failed, 1 suspect, 4 wasted; a failure that
               concurrent runs on one cluster share counts as one occurrence
  wasted       3 runs: almost no operation succeeded
               1 run: the cluster did not start
  workloads    watch (62 runs), register (30)
  modes        linearizable (92 runs)
  operations   184,000 succeeded
  faults       840 of 910 took effect
               kill:1 (20 runs), kill:2 (19), kill:3 (18), kill:4 (17), kill:5
               (16), kill:6 (15), and 3 more
  leaders      212 leader or view changes
  skipped      fault clock, fault power: it needs root
               workload queue: the target has no queues
  report       histories/${HUNT_ID}/report.html
  repeat       hermes hunt --target etcd --for 10m --seed 7`);
});

test('explains only the statuses that occur', () => {
  const text = format(hunt());
  expect(text).toContain('4 distinct failures (1 new, 1 unpromised, 1 suspect, 1 known)');
  expect(text).toMatch(/caveat +Locks need fencing/);
  expect(text).toContain('--expect MODEL');
  expect(text).toMatch(/not shrunk +it did not reproduce/);
  const clean = format(hunt({ valid: true, groups: [] }));
  expect(clean).toMatch(/^✔ valid {5}no failures in 96 runs\n\n {2}tested/);
  expect(clean).not.toMatch(/--known|--expect/);
});

test('lists all of 30 failures, and shows all details only with --verbose', () => {
  const result = hunt({ groups: manyGroups(30) });
  expect(format(result).match(/^✘ new/gm)).toHaveLength(30);
  expect(format(result).match(/hermes fuzz/g)).toHaveLength(5);
  expect(format(result, true).match(/hermes fuzz/g)).toHaveLength(30);
  expect(format(result, true)).toContain('kill:9');
});

test('shows the evidence of each round before a second failure of another', () => {
  const inRounds = (signature: string, ...rounds: number[]) => {
    const [example] = group().examples;
    const examples = rounds.map((endMs) => ({ ...example!, endMs, why: `${signature}@${endMs}` }));
    return group({ signature, examples });
  };
  const groups = [
    inRounds('a', 1, 2),
    ...['b', 'c', 'd', 'e', 'f'].map((signature) => inRounds(signature, 1)),
    ...['g', 'h', 'i', 'j'].map((signature, i) => inRounds(signature, 3 + i)),
  ];
  const text = format(hunt({ groups }));
  expect(text.match(/\w@\d/g)).toEqual(['a@2', 'b@1', 'g@3', 'h@4', 'i@5', 'j@6']);
  expect(text.match(/hermes fuzz/g)).toHaveLength(5);
});

test('says that a hunt was interrupted, and why its verdict is unknown', () => {
  const why = 'Too few runs finished.';
  const text = format(
    hunt({ valid: 'unknown', why, groups: [], interrupted: true, durationMs: 5000 }),
  );
  expect(text).toMatch(/^\? unknown .*\(interrupted\)\n +Too few runs finished/);
  expect(text).toContain('5 s of 10 min');
});

test('repeats a shard, and names no report for a merged result', () => {
  expect(format(hunt({ shard: { part: 2, of: 6 } }))).toMatch(/--seed 7 --shard 2\/6$/);
  expect(format(hunt({ files: {} }))).not.toContain(`${HUNT_ID}/report.html`);
});

test('neutralizes control characters and line breaks in text from logs', () => {
  const text = format(unsafeHunt(), true);
  expect(text).not.toMatch(/[^\P{Cc}\n]|\p{Bidi_Control}/u);
  expect(text).not.toMatch(/^✔/m);
});

test.each([
  [420, '0.4 s'],
  [9960, '10 s'],
  [59_700, '1 min'],
  [200_000, '3 min 20 s'],
  [8 * 3_600_000 + 20_000, '8 h'],
])('formats %d ms as %s', (ms, text) => expect(formatElapsed(ms)).toBe(text));

test('explains why more runs failed than the failures occurred in', () => {
  const runs = { passed: 1, failed: 7, suspect: 0, wasted: 0 };
  const formatWith = (count: number): string => format(hunt({ runs, groups: [group({ count })] }));
  expect(formatWith(1)).toContain('7 failed; a failure that concurrent runs');
  expect(formatWith(7)).toContain('7 failed\n');
});
