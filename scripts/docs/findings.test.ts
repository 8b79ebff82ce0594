import { describe, expect, test } from 'vitest';
import type { ShownEvent } from '../../src/base/trace-event.ts';
import { checkHistory } from '../../src/checkers/check.ts';
import type { HistoryEvent } from '../../src/history/event.ts';
import { FINDINGS } from '../../src/kv/protocols/hermes/findings.ts';
import { hermes } from '../../src/kv/protocols/hermes/hermes.ts';
import { runNamedTrace, type Rules } from '../../src/kv/replay/named-trace.ts';
import { withDiagrams } from './diagrams.ts';
import { findingsDoc } from './write.ts';
import { readDoc } from './paths.ts';

test(
  'the diagrams are up to date (npm run docs regenerates them)',
  { timeout: 120_000 },
  async () => {
    const page = readDoc('store/findings.md');
    expect(await findingsDoc()).toBe(page);
    for (const { id, bugs } of FINDINGS)
      for (const name of bugs) {
        const { id: bugId } = hermes.bugs.find((bug) => bug.name === name)!;
        expect(page).toContain(`\`${name}\``);
        expect(page).toMatch(new RegExp(`\\| ${id} \\|.*${bugId} `));
      }
  },
);

test('every command without a diagram draws a violation', { timeout: 120_000 }, async () => {
  const page = readDoc('store/findings.md');
  const commands = page.match(/(?<=^ {4}hermes ).*/gm) ?? [];
  expect(commands).toHaveLength(8);
  for (const command of commands) {
    const words = command.replace('replay', 'trace').replaceAll(/ --\w+/g, '');
    const diagram = await withDiagrams(`<!-- drawn: ${words} -->\n<!-- /drawn -->`);
    expect(diagram).toContain(`$ hermes ${command}\n`);
    expect(diagram).toMatch(/\b(linearizable|I6): /);
  }
});

describe.each(FINDINGS)('$id: the client history of $trace', ({ trace }) => {
  test.each<[Rules, boolean]>([
    ['published', false],
    ['ours', true],
  ])('under the rules "%s", linearizable is %s', async (rules, valid) => {
    const { events } = await runNamedTrace(trace, { rules });
    const history = { header: { hermes: 1 as const }, events: toHistory(events), nemesis: [] };
    const options = { checkers: ['linearizable'], model: 'append-kv' } as const;
    expect(checkHistory(history as never, options).valid).toBe(valid);
  });
});

/** Converts the requests and responses of a trace into a history with one process per operation. */
function toHistory(events: readonly ShownEvent[]): HistoryEvent[] {
  const found: HistoryEvent[] = [];
  const open = new Map<
    string,
    { readonly f: 'get' | 'put' | 'append'; readonly value: string | null }
  >();
  const add = (process: string, type: HistoryEvent['type'], value: string | null): void => {
    const { f } = open.get(process)!;
    const index = found.length;
    found.push({ index, process, type, f, key: 'k', value, time: 1000 * index } as HistoryEvent);
  };
  for (const event of events) {
    if (event.type === 'request') {
      const process = `${event.node}/${event.op}`;
      const [word, value = null] = event.text.split(' ');
      const f = word === 'read' ? 'get' : word === 'write' ? 'put' : 'append';
      open.set(process, { f, value });
      add(process, 'invoke', value);
    } else if (event.type === 'reply') {
      const process = `${event.node}/${event.op}`;
      const { f, value } = open.get(process)!;
      const read = event.text === 'nil' ? null : event.text;
      add(process, event.outcome, f === 'get' && event.outcome === 'ok' ? read : value);
    }
  }
  return found;
}
