import { expect, test } from 'vitest';
import { asFaults } from './jepsen-faults.ts';
import { parseHistory } from './read.ts';

/** Converts Jepsen nemesis events, in which each action is logged before and after it runs. */
function faults(...lines: readonly string[]): unknown {
  const text = lines
    .map((line, i) => `{:process :nemesis, :type :info, ${line}, :time ${i + 1}}\n`)
    .join('');
  return asFaults(parseHistory(text).history.nemesis).map(({ f, time, value }) => [f, time, value]);
}

test('converts a partition to a start and stop with the severed links', () => {
  const cut = '[:isolated {"n1" #{"n2"}, "n2" #{"n1"}}]';
  expect(
    faults(
      ':f :start-partition, :value :one',
      `:f :start-partition, :value ${cut}`,
      ':f :stop-partition, :value nil',
      ':f :stop-partition, :value :network-healed',
    ),
  ).toEqual([
    [
      'start partition',
      1,
      {
        id: 1,
        shape: 'one',
        nodes: ['n1', 'n2'],
        links: [
          ['n2', 'n1'],
          ['n1', 'n2'],
        ],
      },
    ],
    ['stop partition', 4, { id: 1, nodes: [], links: [] }],
  ]);
});

test('handles actions that end a differently named fault, and instantaneous ones', () => {
  const none = { nodes: [], links: [] };
  expect(
    faults(
      ':f :kill, :value ["n1"]',
      ':f :kill, :value {"n1" :killed}',
      ':f :start, :value :all',
      ':f :start, :value {"n1" :started}',
      ':f :add-server, :value "n5"',
      ':f :add-server, :value nil',
      ':f :start, :value nil',
      ':f :stop, :value nil',
      ':f :resume, :value nil',
    ),
  ).toEqual([
    ['start kill', 1, { id: 1, nodes: ['n1'], links: [] }],
    ['stop kill', 4, { id: 1, ...none }],
    ['start add-server', 5, { id: 2, shape: 'n5', ...none }],
    ['stop add-server', 6, { id: 2, ...none }],
    ['start fault', 7, { id: 3, ...none }],
    ['stop fault', 8, { id: 3, ...none }],
  ]);
});

test('leaves faults from the hermes recorder unchanged', () => {
  const value = { id: 7, nodes: ['n1'], links: [] };
  const events = [
    { index: 0, process: 'nemesis', type: 'info', f: 'start pause', value, time: 1 } as const,
    { index: 1, process: 'nemesis', type: 'info', f: 'stop pause', value, time: 2 } as const,
  ];
  expect(asFaults(events)).toBe(events);
});
