import { expect, test } from 'vitest';
import { mayNotify } from './references.ts';

test.each([
  ["NOTIFY refund, '1'", true],
  ["SELECT pg_catalog.pg_notify ('refund', '1')", true],
  ['DO $$ BEGIN IF true THEN -- tell\n notify"Refund"; END IF; END $$', true],
  ["DO $$ BEGIN EXECUTE format('NOTIFY %I', 'refund'); END $$", true],
  ['CREATE RULE r AS ON INSERT TO t DO (NOTIFY refund)', true],
  ['CREATE TABLE t (notify boolean)', false],
  ["SELECT CASE WHEN a THEN notify END, 'NOTIFY me' FROM t", false],
])('%j may notify: %s', (text, expected) => {
  expect(mayNotify(text, 'postgres')).toBe(expected);
});
