import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { random, type Random } from '../../base/random.ts';
import { type DiskFault, FaultyDisk } from './faulty-disk.ts';
import { LOG, type LogFile, openLogFile } from './file-log.ts';
import { Storage } from './storage.ts';

let dir: string;
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'hermes-disk-'));
});
afterEach(async () => {
  for (const incarnation of incarnations.splice(0)) await incarnation.closeFiles();
  await rm(dir, { recursive: true });
});

const incarnations: Incarnation[] = [];

/** One incarnation of a replica's storage, which records its notifications and how it terminated. */
class Incarnation {
  readonly disk: FaultyDisk;
  durable = 0;
  failure: NodeJS.ErrnoException | undefined;
  crashed = false;
  storage!: Storage;
  records: readonly string[] = [];
  readonly #changed: (() => void)[] = [];
  readonly #files: LogFile[] = [];

  constructor() {
    incarnations.push(this);
    const open = async (path: string, truncate: boolean): Promise<LogFile> => {
      const file = await openLogFile(path, truncate);
      this.#files.push(file);
      return file;
    };
    this.disk = new FaultyDisk(open, () => {
      this.crashed = true;
      this.#report();
      return new Promise(() => {});
    });
  }

  async begin(): Promise<this> {
    const { storage, records } = await Storage.open(dir, {
      onDurable: (lsn) => {
        this.durable = lsn;
        this.#report();
      },
      onFailure: (error) => {
        this.failure = error;
        this.#report();
      },
      openFile: this.disk.open,
    });
    this.storage = storage;
    this.records = Array.from(records, String);
    this.durable = storage.durableLsn;
    return this;
  }

  get over(): boolean {
    return this.crashed || this.failure !== undefined;
  }

  /** Waits until all appended records are durable or the incarnation has terminated. */
  async settled(): Promise<void> {
    while (!this.over && this.durable < this.storage.lastLsn) {
      this.storage.flush();
      await new Promise<void>((resolve) => this.#changed.push(resolve));
    }
  }

  /** Closes the files that the kernel would close for a dead process. */
  async end(): Promise<void> {
    await this.settled();
    if (!this.over) return this.storage.close();
    await this.closeFiles();
  }

  /** Files that are already closed are ignored. */
  async closeFiles(): Promise<void> {
    await Promise.all(this.#files.splice(0).map((file) => file.close().catch(() => {})));
  }

  #report(): void {
    for (const wake of this.#changed.splice(0)) wake();
  }
}

/** Appends records and waits until they are durable or the incarnation has terminated. */
async function write(incarnation: Incarnation, ...records: string[]): Promise<void> {
  for (const record of records) incarnation.storage.append(Buffer.from(record));
  await incarnation.settled();
}

describe('a faulty disk', () => {
  test.each<[DiskFault, string, keyof FaultyDisk['counters']]>([
    [{ kind: 'full' }, 'ENOSPC', 'writesFailed'],
    [{ kind: 'eio', on: 'write' }, 'EIO', 'writesFailed'],
    [{ kind: 'eio', on: 'sync' }, 'EIO', 'syncsFailed'],
  ])('%o terminates the process with an error message', async (fault, code, counter) => {
    const incarnation = await new Incarnation().begin();
    await write(incarnation, 'first');
    incarnation.disk.begin(fault);
    await write(incarnation, 'second');
    expect(incarnation.failure?.code).toBe(code);
    expect(incarnation.durable).toBe(1);
    expect(incarnation.disk.counters[counter]).toBe(1);
    expect(incarnation.disk.failed).toBe(true);
    incarnation.disk.end();
    await write(incarnation, 'third');
    expect(incarnation.durable, 'it is never tried again').toBe(1);
  });

  test('only delays the fsync when it is slow', async () => {
    const incarnation = await new Incarnation().begin();
    incarnation.disk.begin({ kind: 'slow', ms: 30 });
    await write(incarnation, 'first');
    expect(incarnation.durable).toBe(1);
    expect(incarnation.disk.counters.syncsDelayed).toBe(1);
    expect(incarnation.disk.counters.delayedMs).toBeGreaterThanOrEqual(28);
    await incarnation.storage.close();
  });

  test('keeps synced records when it loses unsynced ones', async () => {
    const incarnation = await new Incarnation().begin();
    await write(incarnation, 'first');
    const before = await readFile(join(dir, LOG));
    incarnation.disk.begin({ kind: 'lose' });
    await write(incarnation, 'second');
    expect(incarnation.crashed).toBe(true);
    expect(await readFile(join(dir, LOG))).toEqual(before);
    expect((await new Incarnation().begin()).records).toEqual(['first']);
  });

  test('completes a stalled sync if the fault is healed before the crash', async () => {
    const incarnation = await new Incarnation().begin();
    incarnation.disk.begin({ kind: 'lose', ms: 200 });
    setTimeout(() => incarnation.disk.end(), 50);
    await write(incarnation, 'first');
    expect(incarnation.crashed).toBe(false);
    await incarnation.end();
    expect((await new Incarnation().begin()).records).toEqual(['first']);
  });

  test('leaves half of a torn group, which the next start truncates', async () => {
    const incarnation = await new Incarnation().begin();
    await write(incarnation, 'first');
    const before = (await readFile(join(dir, LOG))).length;
    incarnation.disk.begin({ kind: 'torn' });
    await write(incarnation, 'x'.repeat(1000));
    expect(incarnation.crashed).toBe(true);
    expect((await readFile(join(dir, LOG))).length).toBe(before + (28 + 1000 + 2) / 2);
    expect((await new Incarnation().begin()).records).toEqual(['first']);
  });

  test('a probe triggers the fault when the log is idle, and leaves no record', async () => {
    const incarnation = await new Incarnation().begin();
    await incarnation.storage.probe();
    await write(incarnation, 'first');
    await incarnation.storage.probe();
    incarnation.disk.begin({ kind: 'eio', on: 'sync' });
    await incarnation.storage.probe();
    expect(incarnation.failure?.code).toBe('EIO');
    const restarted = await new Incarnation().begin();
    expect(restarted.records).toEqual(['first']);
    await write(restarted, 'second');
    expect((await new Incarnation().begin()).records).toEqual(['first', 'second']);
  });
});

const FAULTS: readonly DiskFault[] = [
  { kind: 'full' },
  { kind: 'eio', on: 'write' },
  { kind: 'eio', on: 'sync' },
  { kind: 'slow', ms: 1 },
  { kind: 'lose' },
  { kind: 'torn' },
];

/** The reference model: the records that the log represents at each position. */
type ReferenceLog = ReadonlyMap<number, readonly string[]>;

const EMPTY: ReferenceLog = new Map([[0, []]]);

/**
 * Runs one incarnation with random appends, checkpoints and a fault. Returns the states that the next one may recover.
 */
async function runIncarnation(
  rng: Random,
  allowed: ReferenceLog,
  name: string,
): Promise<ReferenceLog> {
  const incarnation = await new Incarnation().begin();
  let records: readonly string[] = incarnation.records;
  expect(
    allowed.get(incarnation.storage.lastLsn),
    `${name} at ${incarnation.storage.lastLsn}`,
  ).toEqual(records);
  const at = new Map([[incarnation.storage.lastLsn, records]]);
  const steps = rng.between(1, 8);
  const breaks = rng.chance(2, 3) ? rng.below(steps) : -1;
  for (let step = 0; step < steps && !incarnation.over; step++) {
    if (step === breaks) incarnation.disk.begin(rng.pick(FAULTS));
    if (rng.chance(1, 5)) {
      records = records.slice(rng.below(records.length + 1));
      at.set(
        incarnation.storage.checkpoint(Array.from(records, (record) => Buffer.from(record))),
        records,
      );
    }
    for (let i = rng.below(4); i > 0; i--) {
      const record = `${name} ${step} ${'x'.repeat(rng.below(300))}${i}`;
      records = [...records, record];
      at.set(incarnation.storage.append(Buffer.from(record)), records);
    }
    if (rng.chance(2, 3)) await incarnation.settled();
    else incarnation.storage.flush();
  }
  // Two incarnations never write at the same time.
  await incarnation.end();
  expect(at.has(incarnation.durable), `${name}: a position that was handed out`).toBe(true);
  return new Map([...at].filter(([lsn]) => lsn >= incarnation.durable));
}

describe('the log under random disk faults', () => {
  test.each(Array.from({ length: 8 }, (_, i) => i))(
    'recovers its state at some position no earlier than the last durable one (%i)',
    async (part) => {
      for (let seed = part; seed < 96; seed += 8) {
        const rng = random(`disk ${seed}`);
        let reference = EMPTY;
        for (let incarnation = 0; incarnation < 6; incarnation++) {
          reference = await runIncarnation(rng, reference, `seed ${seed} life ${incarnation}`);
        }
        await rm(join(dir, LOG), { force: true });
      }
    },
  );
});
