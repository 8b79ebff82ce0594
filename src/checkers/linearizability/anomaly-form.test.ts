import { expect, test } from 'vitest';
import { checkHistory } from '../check.ts';
import { parseTestHistory } from '../history.case.ts';
import { matchesSignature } from '../signature.ts';

test.each([
  ['cas [null,1]; cas [null,2]', 'lost update'],
  ['write 1; delete; cas [null,2]; cas [null,3]', 'lost update'],
  ['write 1; write 2; cas [1,3]', 'lost update'],
  ['write 1; read null', 'stale read'],
  ['write 1; delete; read 1', 'stale read'],
  ['write 1; write 2; read 1; read 1; read 2', 'stale read'],
  ['write 1; write 2; read 1; write 3; read 3', 'stale read'],
  ['write 1; write 2; read 1; read 1', 'lost write'],
  ['cas [null,1]; cas [1,2]; read 1; read 1; read 1', 'lost write'],
  ['cas [null,1]; cas [1,2]; read 2; read 1; read 1', 'lost write'],
  ['append 1; append 2; read [1]; read [1]', 'lost write'],
  ['write 1; write 2; read 1; cas [1,3]; read 3', 'lost write'],
  ['append 1; append 2; read [1]; read [1,2]', 'stale read'],
  ['append 1; append 2; read [1]; append 3; read [1,3]', 'lost write'],
  ['append 1; append 2; read [1,2]; read [2,1]', 'divergent reads'],
  ['write 1; read 7', undefined],
  ['write 1; read 2; write 2', undefined],
])('%s has the form %s', (operations, form) => {
  const lines = operations
    .split('; ')
    .flatMap((op, i) => [`${i} invoke ${op.replace(/^read.*/, 'read')}`, `${i} ok ${op}`]);
  const verdict = checkHistory(parseTestHistory(lines.join('\n'), { initial: null }));
  expect(verdict.valid === false && verdict.anomalies.map((each) => each.form)).toEqual([form]);
});

test.each([
  [[1, 1, 1], 'lost write'],
  [[2, 1, 1], 'stale read'],
  [[1, 2, 1], 'stale read'],
  [[1, 1, 2], 'stale read'],
])('final reads that return %j on three nodes show a %s', (values, form) => {
  const lines = [
    '0 invoke write 1\n0 ok write 1\n0 invoke getset 2\n0 ok getset 2 result=1',
    ...values.map((_, i) => `${i + 1} invoke read`),
    ...values.map((value, i) => `${i + 1} ok read ${value}`),
  ];
  const history = parseTestHistory(lines.join('\n'));
  const events = history.events.map((event) => ({ ...event, node: `n${event.process}` }));
  const verdict = checkHistory({ ...history, events });
  const [anomaly] = verdict.valid === false ? verdict.anomalies : [];
  expect(anomaly?.form).toBe(form);
  expect(anomaly?.why.startsWith('The acknowledged getset 2 was lost.')).toBe(
    form === 'lost write',
  );
});

test.each([
  [[0, 1, 2], 'lost write'],
  [[1, 2], 'stale read'],
])('a write that the nodes %j lack until it is overwritten is a %s', (nodes, form) => {
  const operations = ['0 write 1', ...nodes.map((node) => `${node} read null`), '2 write 2'];
  const lines = [...operations, '0 read 2', '1 read 2'].flatMap((op) => [
    op.replace(' ', ' invoke ').replace(/read.*/, 'read'),
    op.replace(' ', ' ok '),
  ]);
  const history = parseTestHistory(lines.join('\n'), { initial: null });
  const events = history.events.map((event) => ({ ...event, node: `n${event.process}` }));
  expect(checkHistory({ ...history, events })).toMatchObject({ anomalies: [{ form }] });
});

test('a read of a write that overlaps all other updates is not stale', () => {
  // The read only reveals that the first compare-and-set came last, when its condition was false.
  const history = `0 invoke cas [null,1]
    1 invoke delete
    2 invoke cas [null,2]
    2 ok cas [null,2]
    1 ok delete
    3 invoke cas [2,3]
    3 ok cas [2,3]
    0 ok cas [null,1]
    4 invoke read
    4 ok read 1`;
  const verdict = checkHistory(parseTestHistory(history, { initial: null }));
  expect(verdict.valid === false && verdict.anomalies.map((each) => each.form)).toEqual([
    undefined,
  ]);
});

test('only the signature nonlinearizable matches all of its forms', () => {
  expect(matchesSignature('nonlinearizable', 'nonlinearizable: stale read')).toBe(true);
  expect(matchesSignature('nonlinearizable', 'nonlinearizable-updates')).toBe(false);
  expect(matchesSignature('nonlinearizable: lost write', 'nonlinearizable: stale read')).toBe(
    false,
  );
  expect(matchesSignature('crash', 'crash: exited with code 1')).toBe(false);
});

test.each([
  ['write 1; write 2; read 2; read 1; read 1', [0, 0, 1, 2, 0], 'stale read'],
  ['write 1; read null; read null; write 2; read 2', [0, 1, 0, 0, 1], 'lost write'],
  ['write 1; write 2; read 1; read 1', [0, 0, 1, 0], 'lost write'],
  ['write 1; write 2; read 1; read 2', [0, 0, 1, 0], 'stale read'],
])('%s on the nodes %j is a %s', (text, nodes, expected) => {
  const lines = text
    .split('; ')
    .flatMap((op, i) => [`${i} invoke ${op.replace(/^read.*/, 'read')}`, `${i} ok ${op}`]);
  const history = parseTestHistory(lines.join('\n'), { initial: null });
  const events = history.events.map((event) => ({
    ...event,
    node: `n${nodes[Number(event.process)]}`,
  }));
  const verdict = checkHistory({ ...history, events });
  const anomalies = verdict.valid === false ? verdict.anomalies : [];
  expect(anomalies.map(({ form }) => form)).toEqual([expected]);
});

/** Each step is `NODE OPERATION`, `NODE refuses` for a failed read, `power` for a crash of all nodes, or `kill` for that of one. */
test.each([
  ['n1 write 1; n1 read null', 'lost write'],
  ['n1 write 1; n1 read null; n1 read 1', 'stale read'],
  ['n1 write 1; n1 read null; n1 write 2; n1 read 2', 'stale read'],
  ['n1 write 1; power; n1 read null; n1 write 2; n1 read 2', 'lost write'],
  ['n1 write 1; kill; n1 read null; n1 write 2; n1 read 2', 'lost write'],
  ['n1 write 1; kill; n1 read null; n1 write 2; n2 read 2', 'stale read'],
  ['n1 write 1; power; n2 read null; n1 read 1', 'stale read'],
  ['n1 write 1; n1 read 1; n2 read null', 'stale read'],
  ['n1 write 1; n1 read 1; n2 read null; n1 refuses', 'lost write'],
])('%s has the form %s', (text, form) => {
  const steps = text.split('; ').map((step) => step.split(/ (.*)/));
  const lines = steps.flatMap(([, op = 'refuses'], i) =>
    op === 'refuses'
      ? [`${i} invoke read`, `${i} fail read`]
      : [`${i} invoke ${op.replace(/^read.*/, 'read')}`, `${i} ok ${op}`],
  );
  const history = parseTestHistory(lines.join('\n'), { initial: null });
  const events = history.events.map((each) => ({
    ...each,
    node: steps[Number(each.process)]?.[0] ?? '',
  }));
  const nemesis = events
    .filter(({ node, type }) => !/^n\d/.test(node) && type === 'invoke')
    .map(({ time, node }) => {
      return {
        f: `start ${node}`,
        time,
        value: { shape: node === 'power' ? 'all' : 'one' },
      } as never;
    });
  const verdict = checkHistory({
    ...history,
    header: { ...history.header, nodes: [...new Set(text.match(/n\d/g))] },
    events: events.filter(({ node }) => /^n\d/.test(node)),
    nemesis,
  });
  expect(verdict.valid === false && verdict.anomalies.map((each) => each.form)).toEqual([form]);
});
