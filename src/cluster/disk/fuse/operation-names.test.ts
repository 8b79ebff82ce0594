import { expect, test } from 'vitest';
import { toPattern } from './operation-names.ts';

test.each([
  ['wal/0000000000000001-00000000000000af.wal', 'wal/*.wal'],
  ['logs/log.b', 'logs/log.*'],
  ['groups/S-R3F-xKqZbTwe/tav.idx', 'groups/S-*/tav.idx'],
  ['journal/WriteAheadLog.0000000002', 'journal/WriteAheadLog.*'],
  ['db/MANIFEST-000004', 'db/MANIFEST-*'],
  ['db/redo_logfile101', 'db/redo_logfile*'],
  ['blocks/face12', 'blocks/*'],
  ['fuzz-0abc-12/data', 'fuzz-*/data'],
  ['server.conf.DuwItd', 'server.conf.*'],
  ['server.conf.ncevyw', 'server.conf.*'],
  ['db.v2/WiredTiger.turtle', 'db.*/WiredTiger.turtle'],
  ['collection-3e1f09c2-bafd-4a10-bbca-0d5c7e21f9a4.wt', 'collection-*.wt'],
  ['version-2/log.ae', 'version-*/log.*'],
  ['msgs/index.db', 'msgs/index.db'],
  ['new\nline\x1b', 'new?line?'],
])('the pattern of %j is %s', (path, pattern) => {
  expect(toPattern(path)).toBe(pattern);
});
