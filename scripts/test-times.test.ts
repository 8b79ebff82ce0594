import { expect, test } from 'vitest';
import { random } from '../src/base/random.ts';
import { divideFiles, mergeTimes } from './test-times.ts';

test('the parts hold each file once, whatever the order in which the files were found', () => {
  for (let seed = 1; seed <= 100; seed++) {
    const rng = random(seed);
    const files = Array.from({ length: rng.between(0, 40) }, (_, i) => {
      const stage = rng.between(0, 2);
      return { path: `file-${i}`, seconds: rng.pick([1, 1, 5, 300]), stage, workers: 3 - stage };
    });
    const parts = divideFiles(files, rng.between(1, 8));
    const paths = parts.flatMap((part) => part.files).map(({ path }) => path);
    expect(paths.toSorted()).toEqual(files.map(({ path }) => path).toSorted());
    expect(divideFiles(rng.shuffle(files), parts.length)).toEqual(parts);
  }
});

test('the stages of a part add up, and the files of a stage share its workers', () => {
  const files = [
    { path: 'unit', seconds: 100, stage: 0, workers: 2 },
    { path: 'long', seconds: 90, stage: 1, workers: 3 },
    { path: 'short', seconds: 60, stage: 1, workers: 3 },
  ];
  expect(divideFiles(files, 1).map(({ seconds }) => seconds)).toEqual([210]);
  expect(divideFiles(files, 2).map(({ seconds }) => seconds)).toEqual([100, 110]);
});

test('the record keeps unmeasured times, and drops the files that are quick or deleted', () => {
  const recorded = { LICENSE: [5, 9], 'README.md': [5, 0], deleted: [5, 5] } as const;
  const measured = { 'README.md': 0.4, 'package.json': 2.6 };
  expect(mergeTimes(recorded, measured, false)).toEqual({
    LICENSE: [5, 9],
    'package.json': [3, 0],
  });
  expect(mergeTimes(recorded, { LICENSE: 20 }, true)['LICENSE']).toEqual([5, 20]);
});
