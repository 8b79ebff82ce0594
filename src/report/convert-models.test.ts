import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeModelHistory } from '../../bench/model-histories.ts';
import { OBJECTS } from '../../bench/model-objects.ts';
import { checkJob } from '../checkers/analyze/check-job.ts';
import { testDirectory } from '../history/directory.case.ts';
import { FORMATS } from '../history/formats/write-history.ts';
import { convertHistory } from './convert-history.ts';

const store = testDirectory();

test.each([...OBJECTS])('every format keeps the verdicts of %s', async (_, object) => {
  const [flag, name = ''] = object.flags;
  const job = flag === '--model' ? { model: name, request: {} } : { request: { checkers: [name] } };
  const original = join(store, 'original.edn');
  for (const isFaulty of object.hasNoAnomalies === true ? [false] : [false, true]) {
    writeModelHistory(original, object, 1500, isFaulty);
    for (const to of FORMATS) {
      const path = join(store, `copy.${to}`);
      await convertHistory(original, path, { to, store });
      const { verdict } = await checkJob({ ...job, path });
      expect([to, verdict.valid]).toEqual([to, !isFaulty]);
    }
  }
});
