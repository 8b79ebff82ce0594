/** The contract that every `ReplicaLog` implementation must satisfy. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { raft } from '../protocols/raft/raft.ts';
import { startHosts } from './hosts.case.ts';
import { eventually, pause } from './replicas.case.ts';
import { FileLog } from './file-log.ts';
import { memoryLog, type ReplicaLog, type StreamedLog } from './replica-log.ts';
import { Storage } from './storage.ts';

const dir = mkdtempSync(join(tmpdir(), 'hermes-logs-'));
afterAll(() => rmSync(dir, { recursive: true }));

const bytes = (...words: string[]): Buffer[] => words.map((word) => Buffer.from(word));
const decodeRecords = async (log: StreamedLog): Promise<string[]> =>
  Array.from((await log.read()).records, (record) => Buffer.from(record).toString());

let logs = 0;
const FACTORIES: Readonly<Record<string, () => Promise<StreamedLog>>> = {
  file: async () => {
    const directory = join(dir, String(++logs));
    mkdirSync(directory);
    return new FileLog(directory);
  },
  memory: async () => memoryLog(),
};

describe.each(Object.entries(FACTORIES))('a log in %s', (_, make) => {
  test('returns the appended records in order, with the last position', async () => {
    const log = await make();
    expect(await decodeRecords(log)).toEqual([]);
    expect((await log.read()).last).toBe(0);
    await log.append({ records: bytes('a', ''), last: 2 });
    await log.append({ records: bytes('x'.repeat(100_000)), last: 3 });
    await log.append({ records: [], last: 3 });
    expect(await decodeRecords(log)).toEqual(['a', '', 'x'.repeat(100_000)]);
    expect((await log.read()).last).toBe(3);
    await log.append({ records: bytes('b'), last: 4 });
    expect(await decodeRecords(log)).toHaveLength(4);
    await log.close();
  });

  test('replaces all earlier records with a group', async () => {
    const log = await make();
    await log.read();
    await log.append({ records: bytes('a', 'b'), last: 2 });
    await log.replace({ records: bytes('state'), last: 3 });
    await log.append({ records: bytes('c'), last: 4 });
    expect(await decodeRecords(log)).toEqual(['state', 'c']);
    await log.replace({ records: [], last: 5 });
    expect(await decodeRecords(log)).toEqual([]);
    expect((await log.read()).last).toBe(5);
    await log.close();
  });

  test('works as the storage of a replica', async () => {
    const log = await make();
    const durable: number[] = [];
    const onFailure = (error: Error): never => expect.fail(error.message);
    const options = { log, onDurable: (lsn: number) => durable.push(lsn), onFailure };
    const { storage } = await Storage.open('nowhere', options);
    const record = Buffer.from('one');
    storage.append(record);
    // The caller reuses its buffer after appending.
    record.fill('!');
    storage.append(Buffer.from('two'));
    expect(Array.from(await storage.reload(), String)).toEqual(['one', 'two']);
    expect(durable).toEqual([2]);
    storage.checkpoint(bytes('both'));
    storage.append(Buffer.from('three'));
    expect(Array.from(await storage.reload(), String)).toEqual(['both', 'three']);
    await storage.close();
  });
});

test('a first start appends nothing during a read, which would let the next group overwrite it', async () => {
  const log = memoryLog();
  let isReading = false;
  let overlaps = 0;
  const records: ReplicaLog = {
    ...log,
    async read() {
      isReading = true;
      await pause(100);
      isReading = false;
      return log.read();
    },
    append: (group) => ((overlaps += Number(isReading)), log.append(group)),
  };
  await using cluster = await startHosts(raft, [{}], { timeScale: 0.5, records });
  await eventually(async () => cluster.hosts[0]?.state() === 'serving');
  expect(overlaps).toBe(0);
});
