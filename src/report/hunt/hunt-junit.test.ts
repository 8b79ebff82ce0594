import { expect, test } from 'vitest';
import type { HuntResult } from '../../search/hunt/hunt-result.ts';
import { junitXml } from '../junit.ts';
import { toHuntSuite } from './hunt-junit.ts';
import { hunt, unsafeHunt } from './hunt.case.ts';

const huntJunitXml = (result: HuntResult): string => junitXml(toHuntSuite(result));

test('has a test case for each group and one for the hunt', () => {
  const xml = huntJunitXml(hunt());
  const cases = [...xml.matchAll(/<testcase .* name="(.*?)".*\n *<(\w+)/g)];
  expect(cases.map(([, name, element]) => [name, element])).toEqual([
    ['lost-event: the first change', 'failure'],
    ['lock: two holders', 'error'],
    ['no recovery', 'error'],
    ['panic: index out of range', 'skipped'],
    ['hunt', 'failure'],
  ]);
  expect(xml).toContain('tests="5" failures="2" errors="2" time="600.000" skipped="1"');
  expect(xml).toContain('replay: hermes replay');
});

test('reports the verdict of a hunt without groups', () => {
  expect(huntJunitXml(hunt({ valid: true, groups: [] }))).toContain('name="hunt" time="600.000"/>');
  const unknown = hunt({ valid: 'unknown', why: 'too few runs', groups: [] });
  expect(huntJunitXml(unknown)).toContain('<error type="unknown" message="too few runs">');
});

test('escapes text from logs', () => {
  const xml = huntJunitXml(unsafeHunt());
  expect(xml).toContain('&lt;img src=x&gt; &amp; &quot;q&quot;');
  expect(xml).not.toContain('<img');
  expect(xml).not.toContain('\u001B');
});
