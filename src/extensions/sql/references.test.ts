import { expect, test } from 'vitest';
import { extractCode, isDynamic, mayNotify } from './references.ts';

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

test.each([
  ["nextval('invoices_' || NEW.year)", true],
  ["setval('public.'::text || name, 1)", true],
  [`nextval('public."Order_id_seq"'::regclass)`, false],
  ["setval( 'invoices' , 1)", false],
])('%s computes the name of a sequence: %s', (text, expected) => {
  expect(isDynamic(extractCode(text, 'postgres'), 'postgres')).toBe(expected);
});
