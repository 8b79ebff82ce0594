import { expect, test } from 'vitest';
import { Definite, type Op } from '../base/operation.ts';
import { record } from './record.ts';

const read: Op = { f: 'read', key: 1, value: null };
const write = (value: number): Op => ({ f: 'write', key: 1, value });

test('an operation is invoked before its function runs and completed after it', async () => {
  const recording = record();
  const seen: number[] = [];
  const respond = await recording.run(0, read, async () => {
    seen.push(recording.history.events.length);
    return 7;
  });
  expect(respond).toBe(7);
  expect(seen).toEqual([1]);
  expect(recording.history.events).toMatchObject([
    { index: 0, process: 0, type: 'invoke', f: 'read', key: 1, value: null },
    { index: 1, process: 0, type: 'ok', f: 'read', key: 1, value: 7 },
  ]);
  const [invoked, done] = recording.history.events;
  expect(done?.time).toBeGreaterThanOrEqual(invoked?.time as number);
});

test('concurrent operations of several clients overlap in the history', async () => {
  const { run, history } = record();
  let release: () => void = () => {};
  const open = run(0, write(1), () => new Promise<void>((resolve) => (release = resolve)));
  await run(1, read, async () => null);
  release();
  await open;
  expect(history.events.map(({ process, type }) => `${String(process)} ${type}`)).toEqual([
    '0 invoke',
    '1 invoke',
    '1 ok',
    '0 ok',
  ]);
});

test('a client continues with an unused process id after an indeterminate operation', async () => {
  const { run, history } = record();
  await run(1, read, async () => 0);
  await expect(run(0, write(1), () => Promise.reject(new Error('reset')))).rejects.toThrow('reset');
  await run(0, read, async () => 1);
  await run(2, read, async () => 1);
  await run(0, read, async () => 1);
  const processes = history.events.filter(({ type }) => type === 'invoke').map((e) => e.process);
  expect(processes).toEqual([1, 0, 2, 3, 2]);
});

test('a client keeps its process id after a definite failure', async () => {
  const { run, history } = record();
  const cas: Op = { f: 'cas', key: 1, value: [1, 2] };
  const reject = (): Promise<number> => Promise.reject(new Definite('mismatch', 5));
  await expect(run(0, cas, reject)).rejects.toThrow(Definite);
  await run(0, read, async () => 5);
  expect(history.events[1]).toMatchObject({ type: 'fail', error: 'mismatch', observed: 5 });
  expect(history.events[2]).toMatchObject({ type: 'invoke', process: 0 });
});

test('a client can have only one pending operation', async () => {
  const { run, history } = record();
  const first = run(0, write(1), async () => {});
  await expect(run(0, write(2), async () => {})).rejects.toThrow(
    'client 0 already has a pending operation',
  );
  await first;
  expect(history.events).toHaveLength(2);
});
