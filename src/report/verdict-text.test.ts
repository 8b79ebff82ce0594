import { wrap } from '../base/wrap.ts';
import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import type { Value } from '../base/operation.ts';
import { checkHistory } from '../checkers/check.ts';
import { parseTestHistory } from '../checkers/history.case.ts';
import type { Verdict } from '../checkers/verdict.ts';
import type { History, NemesisEvent } from '../history/event.ts';
import { faultsNear } from './faults-near.ts';
import { truncate } from '../base/truncate.ts';
import { labelled, type Line, wantsColor } from './text.ts';
import { verdictLine, verdictText } from './verdict-text.ts';

const STALE = `
  0 invoke write 4
  0 ok write 4
  1 invoke write 9
  1 ok write 9
  2 invoke read
  2 ok read 4`;

function nemesis(f: string, time: number, links: [string, string][] = []): NemesisEvent {
  const value = { id: 1, shape: 'one', nodes: ['n1'], links };
  return { index: time, process: 'nemesis', type: 'info', f, value, time };
}

const textOf = (history: History, more: readonly Line[] = []): string =>
  verdictText({ verdict: checkHistory(history), history, more });

describe('a failure', () => {
  test('is drawn and explained, with the nearby faults', () => {
    const history = {
      ...parseTestHistory(STALE),
      nemesis: [
        nemesis('start partition', 1500, [
          ['n1', 'n2'],
          ['n2', 'n1'],
          ['n1', 'n3'],
        ]),
        nemesis('stop partition', 3500),
      ],
    };
    expect(textOf(history, [['repeat', 'hermes fuzz --seed 4']])).toMatchInlineSnapshot(`
      "✘ invalid   key 1: no order of its operations explains what clients saw

               ms  process 0             process 1             process 2
            0.000  write 4        ─┐
            0.001  ok             ─┘
            0.002                        write 9        ─┐
            0.003                        ok             ─┘
            0.004                                              read           ─┐
            0.005                                              4              ─┘ ✘

        read by process 2 returned 4. However, write 9 by process 1 completed 0.001 ms
        before it began, and write 4 by process 0 completed before write 9 began, so
        the older value should no longer have been visible.
        3 of 3 operations on this key suffice to show it (a second checker agrees).
        anomaly      stale read
        faults near  partition one n1–n2 n1→n3 from 0.002 to 0.004 ms

        signature    nonlinearizable: stale read
        repeat       hermes fuzz --seed 4
        help         hermes help linearizable"
    `);
  });

  test('is listed if it has many processes, and indeterminate operations are dotted', () => {
    const many = parseTestHistory(`
      0 invoke write 1
      0 ok write 1
      1 invoke write 2
      1 info write 2
      2 invoke read
      2 ok read 2
      3 invoke read
      3 ok read 1`);
    expect(textOf(many)).toMatchInlineSnapshot(`
      "✘ invalid   key 1: no order of its operations explains what clients saw

               ms  process 0       process 1       process 2       process 3
            0.000  write 1     ─┐
            0.001  ok          ─┘
            0.002                  write 2     ┄┐
            0.003                  unknown     ┄┘
            0.004                                  read        ─┐
            0.005                                  2           ─┘
            0.006                                                  read        ─┐
            0.007                                                  1           ─┘ ✘

        ┄ indeterminate: no valid order exists whether or not it took effect.

        read by process 3 returned 1. However, read by process 2, which returned 2,
        completed 0.001 ms before it began, and write 1 by process 0 completed before
        that read began, so the older value should no longer have been visible.
        3 of 4 operations on this key suffice to show it, with 1 more for context (a
        second checker agrees).
        anomaly      stale read

        signature    nonlinearizable: stale read
        help         hermes help linearizable"
    `);
    const counters = parseTestHistory(
      [5, 6, 7, 8, 9].map((p) => `${p} invoke cas [${p},1]\n${p} ok cas [${p},1]`).join('\n'),
    );
    const all = { type: 'nonlinearizable', key: 1, why: 'All of it.', operations: [0, 2, 4, 6, 8] };
    const verdict: Verdict = {
      valid: false,
      checker: 'wgl 1 key',
      operations: 5,
      keys: 1,
      anomalies: [all, all, all],
    };
    expect(verdictText({ verdict, history: counters })).toMatchInlineSnapshot(`
      "✘ invalid   key 1: no order of its operations explains what clients saw

        0.000 to 0.001           process 5       cas 5 → 1 → ok
        0.002 to 0.003           process 6       cas 6 → 1 → ok
        0.004 to 0.005           process 7       cas 7 → 1 → ok
        0.006 to 0.007           process 8       cas 8 → 1 → ok
      ✘ 0.008 to 0.009           process 9       cas 9 → 1 → ok

        All of it.

      ✘ invalid   key 1: no order of its operations explains what clients saw

        0.000 to 0.001           process 5       cas 5 → 1 → ok
        0.002 to 0.003           process 6       cas 6 → 1 → ok
        0.004 to 0.005           process 7       cas 7 → 1 → ok
        0.006 to 0.007           process 8       cas 8 → 1 → ok
      ✘ 0.008 to 0.009           process 9       cas 9 → 1 → ok

        All of it.

        and          1 more anomaly (--json lists them all)
        signature    nonlinearizable: unclassified
        help         hermes help linearizable"
    `);
  });

  test('has no drawing if it is a divergence or a crash', () => {
    const verdict: Verdict = {
      valid: false,
      checker: 'divergent 1 key',
      operations: 0,
      keys: 1,
      anomalies: [
        { type: 'divergent', key: 3, why: 'They differ.', operations: [] },
        {
          type: 'crash',
          why: 'n2 ended.',
          operations: [],
          detail: { node: 'n2', log: ['a', 'b'] },
        },
        { type: 'G1a', why: 'Dirty.', operations: [] },
      ],
    };
    expect(verdictText({ verdict, history: parseTestHistory('') })).toMatchInlineSnapshot(`
      "✘ invalid   key 3: the replicas differ after all faults were healed

        They differ.

      ✘ invalid   n2 crashed

        n2 ended.
          a
          b

        and          1 more anomaly (--json lists them all), including:
                     1 × G1a
        signature    divergent
                     crash
                     G1a
        help         hermes help divergent · hermes help crash · hermes help G1a"
    `);
    expect(verdictLine(verdict)).toBe(
      '✘ invalid   key 3: the replicas differ after all faults were healed, and 2 more anomalies',
    );
    expect(verdictLine({ ...verdict, anomalies: [] })).toBe('✘ invalid   an anomaly');
  });
});

test('a valid verdict shows the checker and the self-check when verbose', () => {
  const good = parseTestHistory(STALE.replace('read 4', 'read 9'));
  expect(textOf(good)).toMatchInlineSnapshot(`"✔ valid   3 operations on 1 key are linearizable"`);
  expect(verdictText({ verdict: checkHistory(good), history: good, verbose: true })).toMatch(
    /checker +.*zones 1 key; linearization found and verified\n +self-check +2 of 2 artificial violations were detected$/,
  );
  const weak = parseTestHistory('0 invoke cas [null,1]\n0 ok cas [null,1]');
  expect(textOf(weak)).toMatch(/^✔ valid .* \(weak\)\n {2}weak {9}the history contains too little/);
  expect(verdictLine(checkHistory(weak))).toMatch(/\(weak\)$/);
  const replicas: Verdict = { valid: true, checker: 'divergent 2 keys', operations: 0, keys: 2 };
  expect(verdictText({ verdict: { ...replicas, checkMs: 3 }, history: weak, verbose: true })).toBe(
    '✔ valid   the replicas agree on 2 keys\n  checker      3 ms, divergent 2 keys',
  );
});

test('an unknown verdict gives the reason and the number of decided keys', () => {
  expect(textOf(parseTestHistory(''))).toMatchInlineSnapshot(`
    "? unknown   The history contains no operations.
      help         hermes help unknown · hermes help nothing-to-check"
  `);
  const verdict: Verdict = {
    valid: 'unknown',
    checker: 'zones 9 keys; wgl 1 key',
    operations: 2000,
    keys: 10,
    reason: 'budget',
    why: 'Key 1: the search reached its limit of number of steps at the end of the read of event 1802, where 41 operations were open at once.',
    detail: { decided: 9 },
  };
  expect(verdictText({ verdict, history: parseTestHistory('') })).toMatchInlineSnapshot(`
    "? unknown   Key 1: the search reached its limit of number of steps at the end of
                the read of event 1802, where 41 operations were open at once.
      decided      9 of 10 keys
      help         hermes help unknown · hermes help budget"
  `);
  expect(verdictLine(verdict)).toMatch(/^\? unknown {3}budget: Key 1/);
  const { detail: _, ...whole } = { ...verdict, reason: 'fault-not-applied', checkMs: 14 } as const;
  expect(verdictText({ verdict: whole, history: parseTestHistory(''), verbose: true })).toContain(
    '  checker      14 ms, zones 9 keys; wgl 1 key\n',
  );
});

test('no line is wider than 80 columns, and colour does not change the text', () => {
  const history = parseTestHistory(STALE);
  const verdict = checkHistory(history);
  const plain = verdictText({ verdict, history });
  const painted = verdictText({ verdict, history, color: true });
  expect(painted).not.toBe(plain);
  expect(stripVTControlCharacters(painted)).toBe(plain);
  for (const line of plain.split('\n')) expect(line.length).toBeLessThanOrEqual(80);
});

test('shows a crash before further anomalies, and counts the signatures that it does not show', () => {
  const anomaly = (type: string, form: string) => ({ type, form, why: form, operations: [] });
  const [stale, lost] = ['stale read', 'lost write'].map((form) =>
    anomaly('nonlinearizable', form),
  );
  const anomalies = [stale, stale, lost, lost, anomaly('crash', 'exited with code 1')];
  const verdict = { valid: false, anomalies, checker: '', operations: 9, keys: 4 } as Verdict;
  const text = verdictText({ verdict, history: parseTestHistory('') });
  expect(text.match(/^ {2}(?:stale|lost|exited).*/gm)).toEqual([
    '  stale read',
    '  exited with code 1',
  ]);
  expect(text).toMatch(
    /3 more anomalies .*including:\n +2 × nonlinearizable: lost write\n {2}signature/,
  );
});

test('lists faults that overlap or nearly overlap an anomaly, nearest first', () => {
  const history = {
    ...parseTestHistory(''),
    nemesis: [
      nemesis('start pause', 0),
      nemesis('stop pause', 1e9),
      { ...nemesis('start kill', 9e9), value: { id: 2, nodes: ['n3'], links: [] } },
      { ...nemesis('odd', 9e9), f: 'odd' },
    ],
  };
  expect(faultsNear(history, [1.2e9])).toEqual(['pause one {n1} from 0.000 to 1000.000 ms']);
  expect(faultsNear(history, [10e9])).toEqual(['kill {n3} from 9000.000 ms on']);
  expect(faultsNear(history, [3e9])).toEqual([]);
  expect(faultsNear(history, [])).toEqual([]);
});

test('ranks a recent fault of the responding node before nearer faults of other nodes', () => {
  const span = (id: number, node: string, from: number, to: number) =>
    [nemesis('start kill', from), nemesis('stop kill', to)].map((event) => ({
      ...event,
      value: { id, nodes: [node], links: [] },
    }));
  const spans = [span(1, 'n1', 1e9, 2e9), span(2, 'n2', 22e9, 22.7e9), span(3, 'n3', 23e9, 23.9e9)];
  const history = { ...parseTestHistory(''), nemesis: spans.flat() };
  const rank = (times: number[], node: string) =>
    faultsNear(history, times, { time: 24e9, node }).map((text) => /n\d/.exec(text)?.[0]);
  expect(rank([2e9, 24e9], 'n2')).toEqual(['n1', 'n2', 'n3']);
  expect(rank([24e9], 'n2')).toEqual(['n2', 'n3']);
  expect(rank([24e9], 'n1')).toEqual(['n3']);
});

test.each([
  ['its acknowledgment', [], [2, 20, 30]],
  ['its last read', [7], [2, 30, 40]],
])('ranks the faults of a lost element from %s on', (_, read, expected) => {
  const recorded = parseTestHistory(`
    0 invoke append 7
    0 ok append 7
    1 invoke read
    1 ok read ${JSON.stringify(read)}
    1 invoke read
    1 ok read []`);
  const seconds = [2.1, 2.2, 25, 25.1, 50, 50.1];
  const history = {
    header: { ...recorded.header, checks: ['set'], model: 'append-list' },
    events: recorded.events.map((event, i) => ({ ...event, time: (seconds[i] as number) * 1e9 })),
    nemesis: [2, 20, 30, 40].flatMap((id) =>
      [nemesis('start kill', id * 1e9), nemesis('stop kill', (id + 1) * 1e9)].map((event) => ({
        ...event,
        value: { ...event.value, id },
      })),
    ),
  };
  const starts = textOf(history).matchAll(/kill one \{n1\} from (\d+)000\./g);
  expect(Array.from(starts, ([, start]) => Number(start))).toEqual(expected);
});

test.each([
  ['a lost write, from its acknowledgment', [1, 1, 1], [2, 20, 30]],
  ['a lost write, from its last read', [2, 1, 1], [20, 30, 40]],
  ['a stale read, from the write and the read in turn', [2, 1, 2], [2, 20, 40]],
])('ranks the faults of %s, with standing faults last', (_, reads, expected) => {
  const recorded = parseTestHistory(`
    0 invoke write 1
    0 ok write 1
    0 invoke getset 2
    0 ok getset 2 result=1
    ${reads.map((value, i) => `${i + 1} invoke read\n${i + 1} ok read ${value}`).join('\n')}`);
  const seconds = [1, 1.1, 2.1, 2.2, 25, 25.1, 50, 50.1, 50.2, 50.3];
  const span = (kind: string, from: number, to: number): NemesisEvent[] =>
    [nemesis(`start ${kind}`, from * 1e9), nemesis(`stop ${kind}`, to * 1e9)].map((event) => ({
      ...event,
      value: { ...event.value, id: from },
    }));
  const history = {
    ...recorded,
    events: recorded.events.map((event, i) => ({ ...event, time: (seconds[i] as number) * 1e9 })),
    nemesis: [span('clock', 1, 51), ...[2, 20, 30, 40].map((s) => span('kill', s, s + 1))].flat(),
  };
  const starts = textOf(history).matchAll(/ from (\d+)000\./g);
  expect(Array.from(starts, ([, start]) => Number(start))).toEqual(expected);
});

test('always lists a fault that was active on the node of a conflicting operation', () => {
  const recorded = parseTestHistory(`
    0 invoke write 1
    0 ok write 1
    1 invoke read
    1 ok read null`);
  const seconds = [10, 10.1, 18, 22];
  const span = (kind: string, node: string, from: number, to: number): NemesisEvent[] =>
    [nemesis(`start ${kind}`, from * 1e9), nemesis(`stop ${kind}`, to * 1e9)].map((event) => ({
      ...event,
      value: { id: from, nodes: [node], links: [] },
    }));
  const kills = [9.9, 10.05, 14, 16, 19, 21.9].map((from) => span('kill', 'n2', from, from + 0.1));
  const history = {
    ...recorded,
    events: recorded.events.map((event, i) => ({
      ...event,
      time: (seconds[i] as number) * 1e9,
      node: i < 2 ? 'n1' : 'n3',
    })),
    nemesis: [span('pause', 'n3', 13, 21.8), ...kills].flat(),
  };
  expect(textOf(history)).toContain('pause {n3} from 13000.000 to 21800.000 ms');
});

test('uses the affected nodes that a fault reports only at its end', () => {
  const described = (f: string, time: number, links: [string, string][]) => ({
    ...nemesis(f, time, links),
    value: { id: 1, shape: 'leader', nodes: [], links },
  });
  const cut: [string, string][] = [
    ['n1', 'n2'],
    ['n2', 'n1'],
    ['n2', 'n3'],
    ['n3', 'n2'],
  ];
  const history = { ...parseTestHistory(''), nemesis: [described('start partition', 1e9, [])] };
  expect(faultsNear(history, [1e9])).toEqual(['partition leader from 1000.000 ms on']);
  history.nemesis.push(described('stop partition', 2e9, cut));
  expect(faultsNear(history, [1e9])).toEqual([
    'partition leader {n1 n3 | n2} from 1000.000 to 2000.000 ms',
  ]);
});

test('formats numbers and plurals', () => {
  expect(truncate('abcdef', 4)).toBe('abc…');
  expect(wrap('a bb ccc', 4)).toEqual(['a bb', 'ccc']);
  expect(labelled(['log of a long name', 'x'])).toEqual(['  log of a long name x']);
  expect(wantsColor({ isTTY: true }, {})).toBe(true);
  expect(wantsColor({ isTTY: true }, { NO_COLOR: '1' })).toBe(false);
  expect(wantsColor({ isTTY: true }, { TERM: 'dumb' })).toBe(false);
  expect(wantsColor({}, {})).toBe(false);
});

test('removes color codes that come from the history, even if its own output has colors', () => {
  const { events, ...rest } = parseTestHistory(STALE);
  const history = { ...rest, events: events.map((event) => ({ ...event, key: '\u001B[8m' })) };
  const text = verdictText({ verdict: checkHistory(history), history, color: true });
  expect(text).toContain('\u001B[31m✘ invalid');
  expect(text).not.toContain('\u001B[8m');
});

describe('transactions over registers', () => {
  const overlapping = (...txns: readonly (readonly Value[])[]): History => ({
    header: { hermes: 1, model: 'rw-register' },
    nemesis: [],
    events: (['invoke', 'ok'] as const)
      .flatMap((type) =>
        txns.map((value, process) => ({ process, type, f: 'txn', value, time: 0 })),
      )
      .map((event, index) => ({ ...event, index })),
  });
  const both = (f: string, a: number, b: number): Value[] => [
    [f, 'a', a],
    [f, 'b', b],
  ];

  test('show a cycle for each order of the writes', () => {
    const history = overlapping(both('w', 1, 1), both('w', 2, 2), both('r', 2, 1));
    const text = verdictText({
      verdict: checkHistory(history, { consistencyModels: ['serializable'] }),
      history,
    });
    expect(text).toMatch(/^✘ invalid +not-read-atomic/);
    expect(text).toContain(
      'Suppose that T2 wrote key a before T1 did.\n    T1 ──wr b──▶ T3 ──rw a──▶ T1\n',
    );
    expect(text.match(/Suppose that/g)).toHaveLength(3);
  });

  test('say on the first line whether a pass is proved', () => {
    const history = overlapping(both('w', 1, 1), both('w', 2, 2), both('r', 1, 1));
    const line = (steps: number): string =>
      verdictLine(
        checkHistory(history, { consistencyModels: ['serializable'], limits: { steps } }),
      );
    expect(line(1000)).toBe('✔ valid   3 transactions on 2 keys satisfy serializable');
    expect(line(0)).toMatch(/^✔ valid \(no anomaly found, not proved\) +3 transactions/);
  });
});
