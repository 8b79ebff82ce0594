import { expect, test } from 'vitest';
import { liveLine } from './command.ts';

test.each([true, false])('text from a node cannot control the output (terminal: %s)', (isTTY) => {
  const written: string[] = [];
  const out = { isTTY, write: (text: string) => written.push(text) };
  const line = liveLine(out);
  const text = '\u001b[31mn1\u001b[0m \u202e a\bb';
  line.note(text);
  line.update(text);
  const shown = written.map((each) => each.replace('\r\u001b[K', '').trimEnd());
  expect(shown).toEqual(['n1 \\u202e a\uFFFDb', 'n1 \\u202e a\uFFFDb']);
});
