import {
  appendFileSync,
  closeSync,
  mkdtempSync,
  openSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TEST_SEED } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import { testDirectory } from '../../history/directory.case.ts';
import { SUITE_FILES } from './suite-files.ts';
import { SuiteVolume, VOLUME } from './suite-volume.ts';

const directory = testDirectory();

function violate(message: string, indent = 0): string {
  const fields = {
    message,
    assert_type: 'always',
    condition: false,
    details: { rows: [{}, { a: '}' }] },
  };
  return `${JSON.stringify({ antithesis_assert: fields }, null, indent)}\n`;
}

function openVolume() {
  const root = mkdtempSync(join(directory, 'volume-'));
  const volume = new SuiteVolume(root);
  volume.prepare(['db'], 1);
  const read = (isFinal = false): string[] => {
    const { messages, hasMore } = volume.read(isFinal);
    const texts = messages.map((each) => (each.type === 'assert' ? each.message : each.type));
    return hasMore ? [...texts, ...read(isFinal)] : texts;
  };
  return { read, locate: (name: string) => join(root, VOLUME.service('db'), name) };
}

test('every violation is read once, whether indented or not, and wherever the writes and the batches end', () => {
  const source = random(TEST_SEED);
  const { read, locate } = openVolume();
  const expected = Array.from({ length: 3000 }, () => 'é'.repeat(source.between(1, 500)));
  const bytes = Buffer.from(
    expected.map((message) => violate(message, source.pick([0, 2]))).join(''),
  );
  const actual: string[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + (at < 50_000 ? source.between(1, 300) : 1_500_000);
    appendFileSync(locate(SUITE_FILES.library), bytes.subarray(at, end));
    actual.push(...read());
    at = end;
  }
  expect(actual).toEqual(expected);
});

test("a process that truncates the SDK's local file does not overwrite an earlier one", () => {
  const { read, locate } = openVolume();
  const first = openSync(locate(SUITE_FILES.local()), 'w');
  expect(read()).toEqual(['local']);
  writeSync(first, violate('first'));
  writeFileSync(locate(SUITE_FILES.local()), violate('other'));
  closeSync(first);
  expect(read().toSorted()).toEqual(['first', 'local', 'other']);
});

test('a script may use sdk.json, omit the newline and overwrite its file', () => {
  const { read, locate } = openVolume();
  writeFileSync(locate('sdk.json'), violate('a long message').trim());
  expect(read()).toEqual(['a long message']);
  writeFileSync(locate('sdk.json'), violate('short'));
  expect(read()).toEqual(['short']);
});

test('a malformed or truncated message is unreadable, and does not hide the next one', () => {
  const { read, locate } = openVolume();
  appendFileSync(locate(SUITE_FILES.sdk), '{antithesis_setup: {status: complete}}\n');
  expect(read()).toEqual(['unreadable']);
  appendFileSync(
    locate(SUITE_FILES.sdk),
    `${violate('cut', 2).slice(0, 50)}\n${violate('next', 2)}`,
  );
  expect(read()).toEqual(['unreadable', 'next']);
});

test('an incomplete line is unreadable only at the end', () => {
  const { read, locate } = openVolume();
  appendFileSync(locate(SUITE_FILES.sdk), violate('cut').slice(0, 30));
  expect([read(), read(true)]).toEqual([[], ['unreadable']]);
});
