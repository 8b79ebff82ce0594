import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { cases, TEST_SEED } from '../base/cases.case.ts';
import { random } from '../base/random.ts';
import { redactLog, rememberSecrets } from '../base/secrets.ts';
import { testDirectory } from './directory.case.ts';
import { LogWriter, OutputCapture } from './log-writer.ts';

const root = testDirectory();
const SECRET = 'mäde-up-secret';
rememberSecrets({ DB_PASSWORD: SECRET });

function createPath(): string {
  return join(mkdtempSync(join(root, 'logs')), 'n1.log');
}

test('the log does not depend on how the output is split, and never holds a part of a secret', () => {
  const source = random(TEST_SEED);
  const words = [SECRET, 'token=abc12345', 'https://k3y@host', 'é', 'text', '\n', '\r\n'];
  for (let i = 0; i < cases(50); i++) {
    const text = Array.from({ length: 20 }, () => source.pick(words)).join(' ');
    const file = createPath();
    const writer = new LogWriter(file);
    for (let bytes = Buffer.from(text); bytes.length > 0;) {
      const length = source.between(1, 12);
      writer.write(bytes.subarray(0, length));
      bytes = bytes.subarray(length);
      expect(readFileSync(file, 'utf8')).not.toMatch(/mäd|abc|k3y/);
    }
    writer.flush();
    expect(readFileSync(file, 'utf8')).toBe(text.split('\n').map(redactLog).join('\n'));
  }
});

test('output without secrets keeps its bytes', () => {
  const file = createPath();
  const bytes = Buffer.from([0xff, 0, 0xe9, 0x0a]);
  new LogWriter(file).write(bytes);
  expect(readFileSync(file)).toEqual(bytes);
});

test('an endless line is stored in parts that end between words', () => {
  const file = createPath();
  const writer = new LogWriter(file);
  writer.write(`${'.'.repeat(1_048_576)} ${SECRET.slice(0, 5)}`);
  expect(readFileSync(file)).toHaveLength(1_048_577);
  writer.write(`${SECRET.slice(5)}\n`);
  expect(readFileSync(file, 'utf8').slice(-6)).toBe('. ***\n');
});

test('a capture stores lines as they appear, and the rest when it is flushed', async () => {
  const file = createPath();
  const capture = new OutputCapture(file);
  writeSync(capture.descriptor, `using ${SECRET}\n`);
  await expect.poll(() => readFileSync(file, 'utf8')).toBe('using ***\n');
  const flood = `${'line\n'.repeat(200_000)}unfinished`;
  writeSync(capture.descriptor, flood);
  capture.flush();
  expect(readFileSync(file, 'utf8')).toBe(`using ***\n${flood}`);
  expect(readdirSync(dirname(file))).toEqual(['n1.log']);
});

test('a capture starts over if a script truncates its output', () => {
  const file = createPath();
  const capture = new OutputCapture(file);
  for (const script of ['echo first', `echo '> ${SECRET}' > /dev/stdout`]) {
    spawnSync('sh', ['-c', script], { stdio: ['ignore', capture.descriptor, 'inherit'] });
    capture.flush();
  }
  expect(readFileSync(file, 'utf8')).toBe('first\n> ***\n');
});
