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
  for (const life of lives.splice(0)) await life.closeFiles();
  await rm(dir, { recursive: true });
});

const lives: Life[] = [];

/** One incarnation of a replica's storage, which records its notifications and how it terminated. */
class Life {
  readonly disk: FaultyDisk;
  durable = 0;
  failure: NodeJS.ErrnoException | undefined;
  crashed = false;
  storage!: Storage;
  records: readonly string[] = [];
  readonly #changed: (() => void)[] = [];
  readonly #files: LogFile[] = [];

  constructor() {
    lives.push(this);
    const open = async (path: string, truncate: boolean): Promise<LogFile> => {
      const file = await openLogFile(path, truncate);
      this.#files.push(file);
      return file;
    };
    this.disk = new FaultyDisk(open, () => {
      this.crashed = true;
      this.#tell();
      return new Promise(() => {});
    });
  }

  async begin(): Promise<this> {
    const { storage, records } = await Storage.open(dir, {
      onDurable: (lsn) => {
        this.durable = lsn;
        this.#tell();
      },
      onFailure: (error) => {
        this.failure = error;
        this.#tell();
      },
      openFile: this.disk.open,
    });
    this.storage = storage;
    this.records = records.map(String);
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

  #tell(): void {
    for (const wake of this.#changed.splice(0)) wake();
  }
}

/** Appends records and waits until they are durable or the incarnation has terminated. */
async function write(life: Life, ...records: string[]): Promise<void> {
  for (const record of records) life.storage.append(Buffer.from(record));
  await life.settled();
}

describe('a faulty disk', () => {
  test.each<[DiskFault, string, keyof FaultyDisk['counters']]>([
    [{ kind: 'full' }, 'ENOSPC', 'writesFailed'],
    [{ kind: 'eio', on: 'write' }, 'EIO', 'writesFailed'],
    [{ kind: 'eio', on: 'sync' }, 'EIO', 'syncsFailed'],
  ])('%o terminates the process with an error message', async (fault, code, counter) => {
    const life = await new Life().begin();
    await write(life, 'first');
    life.disk.begin(fault);
    await write(life, 'second');
    expect(life.failure?.code).toBe(code);
    expect(life.durable).toBe(1);
    expect(life.disk.counters[counter]).toBe(1);
    expect(life.disk.failed).toBe(true);
    life.disk.end();
    await write(life, 'third');
    expect(life.durable, 'it is never tried again').toBe(1);
  });

  test('only delays the fsync when it is slow', async () => {
    const life = await new Life().begin();
    life.disk.begin({ kind: 'slow', ms: 30 });
    await write(life, 'first');
    expect(life.durable).toBe(1);
    expect(life.disk.counters.syncsDelayed).toBe(1);
    expect(life.disk.counters.delayedMs).toBeGreaterThanOrEqual(28);
    await life.storage.close();
  });

  test('keeps synced records when it loses unsynced ones', async () => {
    const life = await new Life().begin();
    await write(life, 'first');
    const before = await readFile(join(dir, LOG));
    life.disk.begin({ kind: 'lose' });
    await write(life, 'second');
    expect(life.crashed).toBe(true);
    expect(await readFile(join(dir, LOG))).toEqual(before);
    expect((await new Life().begin()).records).toEqual(['first']);
  });

  test('leaves half of a torn group, which the next start truncates', async () => {
    const life = await new Life().begin();
    await write(life, 'first');
    const before = (await readFile(join(dir, LOG))).length;
    life.disk.begin({ kind: 'torn' });
    await write(life, 'x'.repeat(1000));
    expect(life.crashed).toBe(true);
    expect((await readFile(join(dir, LOG))).length).toBe(before + (28 + 1000 + 2) / 2);
    expect((await new Life().begin()).records).toEqual(['first']);
  });

  test('a probe triggers the fault when the log is idle, and leaves no record', async () => {
    const life = await new Life().begin();
    await life.storage.probe();
    await write(life, 'first');
    await life.storage.probe();
    life.disk.begin({ kind: 'eio', on: 'sync' });
    await life.storage.probe();
    expect(life.failure?.code).toBe('EIO');
    const again = await new Life().begin();
    expect(again.records).toEqual(['first']);
    await write(again, 'second');
    expect((await new Life().begin()).records).toEqual(['first', 'second']);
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
type Twin = ReadonlyMap<number, readonly string[]>;

const EMPTY: Twin = new Map([[0, []]]);

/**
 * Runs one incarnation with random appends, checkpoints and a fault. Returns the states that the next one may recover.
 */
async function live(chance: Random, allowed: Twin, name: string): Promise<Twin> {
  const life = await new Life().begin();
  let records: readonly string[] = life.records;
  expect(allowed.get(life.storage.lastLsn), `${name} at ${life.storage.lastLsn}`).toEqual(records);
  const at = new Map([[life.storage.lastLsn, records]]);
  const steps = chance.between(1, 8);
  const breaks = chance.chance(2, 3) ? chance.below(steps) : -1;
  for (let step = 0; step < steps && !life.over; step++) {
    if (step === breaks) life.disk.begin(chance.pick(FAULTS));
    if (chance.chance(1, 5)) {
      records = records.slice(chance.below(records.length + 1));
      at.set(life.storage.checkpoint(records.map((record) => Buffer.from(record))), records);
    }
    for (let i = chance.below(4); i > 0; i--) {
      const record = `${name} ${step} ${'x'.repeat(chance.below(300))}${i}`;
      records = [...records, record];
      at.set(life.storage.append(Buffer.from(record)), records);
    }
    if (chance.chance(2, 3)) await life.settled();
    else life.storage.flush();
  }
  // Two incarnations never write at the same time.
  await life.end();
  expect(at.has(life.durable), `${name}: a position that was handed out`).toBe(true);
  return new Map([...at].filter(([lsn]) => lsn >= life.durable));
}

describe('the log under random disk faults', () => {
  test.each(Array.from({ length: 8 }, (_, i) => i))(
    'recovers its state at some position no earlier than the last durable one (%i)',
    async (part) => {
      for (let seed = part; seed < 96; seed += 8) {
        const chance = random(`disk ${seed}`);
        let twin = EMPTY;
        for (let life = 0; life < 6; life++) {
          twin = await live(chance, twin, `seed ${seed} life ${life}`);
        }
        await rm(join(dir, LOG), { force: true });
      }
    },
  );
});
