/** Compares power losses with slow models that keep a complete copy of the durable state. */
import { constants, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../../base/cases.case.ts';
import { type Random, random } from '../../../base/random.ts';
import type { DiskResult, PowerLoss } from '../../../nemesis/disk-requests.ts';
import { BackingStore, MAX_OPEN_FILES } from './backing-store.ts';
import { PAGE, startOfPage } from './allocated-blocks.ts';
import { DEFAULT_LIMITS, FileSystem, type WritebackLimits } from './file-system.ts';
import type { Inode } from './inode.ts';
import { cutPower } from './power-loss.ts';

const scratch = mkdtempSync(join(tmpdir(), 'hermes-fs-'));
afterAll(() => rmSync(scratch, { recursive: true }));

const OWNER = { uid: 0, gid: 0 };
const ACTIONS = ['write', 'write', 'write', 'append', 'truncate', 'sync', 'fail', 'cut'];

class Fixture {
  readonly backing = mkdtempSync(join(scratch, 'backing-'));
  readonly fs: FileSystem;
  now = 0;

  constructor(limits: Partial<WritebackLimits> = {}) {
    const store = new BackingStore(this.backing);
    this.fs = new FileSystem(store, { ...DEFAULT_LIMITS, ...limits }, () => this.now);
  }

  file(name: string, text: string, parent = this.fs.root): Inode {
    const inode = this.fs.create(parent, name, constants.S_IFREG, OWNER);
    this.fs.write(inode, 0, Buffer.from(text));
    return inode;
  }

  directory(name: string, parent = this.fs.root): Inode {
    return this.fs.create(parent, name, constants.S_IFDIR, OWNER);
  }

  cut(loss: PowerLoss, seed = 1): DiskResult {
    return cutPower(this.fs, loss, random(seed));
  }

  texts(directory = this.fs.root): Record<string, unknown> {
    return Object.fromEntries(
      [...directory.entries].map(([name, inode]) => [
        name,
        inode.isDirectory ? this.texts(inode) : read(inode).toString(),
      ]),
    );
  }
}

const read = ({ contents }: Inode): Buffer => contents.read(0, contents.size);
const resize = (bytes: Buffer, size: number): Buffer =>
  Buffer.concat([bytes, Buffer.alloc(1)], size);
const pageAt = (bytes: Buffer, offset: number): Buffer => bytes.subarray(offset, offset + PAGE);

/** Returns an offset that is often at or next to a page boundary. */
function drawOffset(rng: Random): number {
  return rng.below(5) * PAGE + rng.pick([0, 0, 1, PAGE - 1, rng.below(PAGE), rng.below(PAGE)]);
}

describe('file contents', () => {
  test.each(['unsynced', 'torn'] as const)(
    'survive a loss of kind %s as the model allows',
    (loss) => {
      const rng = random(`${TEST_SEED}/${loss}`);
      const disk = new Fixture();
      const inode = disk.file('file', '');
      let current: Buffer = Buffer.alloc(0);
      let durable: Buffer = Buffer.alloc(0);
      /** The pages that a failed sync has marked clean, and that were not written since. */
      const failed = new Set<number>();
      const dirty = new Set<number>();
      const seen = new Set<string>();
      // Failed pages keep their old contents whenever the others are written.
      const keepFailed = (bytes: Buffer): Buffer => {
        const copy = Buffer.from(bytes);
        for (const page of failed) pageAt(durable, page).copy(copy, page);
        return copy;
      };

      for (let step = 0; step < cases(1500); step++) {
        const action = rng.pick(ACTIONS);
        if (action === 'write' || action === 'append') {
          const offset = action === 'append' ? current.length : drawOffset(rng);
          const bytes = Buffer.alloc(1 + (drawOffset(rng) >> 1), 1 + (step % 255));
          disk.fs.write(inode, offset, bytes);
          current = resize(current, Math.max(current.length, offset + bytes.length));
          bytes.copy(current, offset);
          for (let page = startOfPage(offset); page < offset + bytes.length; page += PAGE) {
            failed.delete(page);
            dirty.add(page);
          }
        } else if (action === 'truncate') {
          const size = drawOffset(rng);
          disk.fs.truncate(inode, size);
          for (const page of failed)
            if (size < current.length && page + PAGE > size) {
              failed.delete(page);
              durable = Buffer.from(durable);
              pageAt(current, page).copy(durable, page);
            }
          if (size <= current.length) durable = durable.subarray(0, size);
          else {
            const kept =
              durable.length - (current.length > durable.length ? durable.length % PAGE : 0);
            for (const page of dirty)
              if (page >= kept && current.length > durable.length) dirty.delete(page);
            durable = resize(
              keepFailed(Buffer.concat([durable.subarray(0, kept), current.subarray(kept)])),
              size,
            );
          }
          current = resize(current, size);
          for (const page of dirty) if (page >= size) dirty.delete(page);
        } else if (action === 'sync') {
          disk.fs.sync(inode);
          durable = keepFailed(current);
          dirty.clear();
        } else if (action === 'fail') {
          disk.fs.failSync(inode);
          durable = resize(durable, current.length);
          for (const page of dirty) failed.add(page);
          dirty.clear();
        } else {
          const { counters } = disk.cut(loss, step);
          const actual = read(inode);
          if (loss === 'unsynced') expect(actual.equals(durable), `step ${step}`).toBe(true);
          const { length } = actual;
          expect(length >= durable.length && length <= current.length).toBe(true);
          if (length !== durable.length && length !== current.length) {
            expect(length % PAGE).toBe(0);
            seen.add('partial append');
          }
          for (let offset = 0; offset < length; offset += PAGE) {
            const page = pageAt(actual, offset);
            const isOld = page.equals(pageAt(durable, offset));
            const isNew = page.equals(pageAt(current, offset).subarray(0, page.length));
            if (failed.has(offset) && !isNew) seen.add('failed page');
            const isKept = isNew && !failed.has(offset);
            expect(isOld || isKept, `step ${step}, offset ${offset}`).toBe(true);
            if (isOld !== isNew && offset < durable.length)
              seen.add(isOld ? 'old page' : 'new page');
          }
          let lost = 0;
          for (let index = 0; index < current.length; index++)
            if (current[index] !== actual[index]) lost++;
          expect(counters['bytesDropped']).toBe(lost);
          current = durable = actual;
          failed.clear();
          dirty.clear();
        }
        expect(read(inode).equals(current), `step ${step}`).toBe(true);
      }
      const expected = loss === 'torn' ? ['new page', 'old page', 'partial append'] : ['old page'];
      expect([...seen].sort()).toEqual(['failed page', ...expected]);
    },
  );

  test('are torn in the same way for the same seed', () => {
    const tear = (seed: number): string => {
      const disk = new Fixture();
      const inode = disk.file('file', 'a'.repeat(32 * PAGE));
      disk.fs.sync(inode);
      disk.fs.write(inode, 0, Buffer.alloc(64 * PAGE, 'b'));
      disk.cut('torn', seed);
      return read(inode).toString();
    };
    expect([tear(1) === tear(1), tear(1) === tear(2)]).toEqual([true, false]);
  });

  test('are written back when a file replaces another, as with auto_da_alloc', () => {
    const disk = new Fixture();
    const { fs } = disk;
    const rewritten = disk.file('rewritten', 'old');
    disk.file('replaced', 'old');
    fs.flush();
    disk.file('a', 'new');
    fs.rename(fs.root, 'a', fs.root, 'replaced');
    disk.file('b', 'new');
    fs.rename(fs.root, 'b', fs.root, 'renamed');
    fs.truncate(rewritten, 0);
    fs.write(rewritten, 0, Buffer.from('new'));
    fs.close(rewritten);
    fs.close(disk.file('created', 'longer'));
    expect(disk.cut('unsynced').detail).toBe('dropped 6 bytes of created, 3 bytes of renamed');
    expect(disk.texts()).toEqual({ rewritten: 'new', replaced: 'new', renamed: '', created: '' });
  });

  test('that were overwritten directly become durable with the next sync of any file', () => {
    const disk = new Fixture();
    const file = disk.file('data', 'o'.repeat(3 * PAGE));
    const write = (page: number, isDirect: boolean): void =>
      disk.fs.write(file, page * PAGE, Buffer.alloc(PAGE, 'n'), { isDirect });
    disk.fs.sync(file);
    write(0, true);
    write(1, false);
    write(3, true);
    disk.fs.sync(disk.file('log', 'new'));
    write(2, true);
    disk.cut('unsynced');
    expect(disk.texts()).toEqual({ data: 'n'.repeat(PAGE) + 'o'.repeat(2 * PAGE), log: 'new' });
  });
});

describe('directory entries', () => {
  const reachable = (inode: Inode): Inode[] => [
    inode,
    ...[...inode.entries.values()].flatMap(reachable),
  ];

  test('revert to a state that they had since their directory was synced', () => {
    for (let round = 0; round < cases(60); round++) {
      const rng = random(`${TEST_SEED}/${round}`);
      const disk = new Fixture();
      const { fs } = disk;
      const states = new Map<Inode, Map<string, Inode>[]>([[fs.root, [new Map()]]]);
      const removed = new Set<Inode | undefined>();
      let persistent: Inode[] = [];

      for (let step = 0; step < 60; step++) {
        const directories = reachable(fs.root).filter((inode) => inode.isDirectory);
        const from = rng.pick(directories);
        const to = rng.pick(directories);
        const name = rng.pick(['a', 'b', 'c']);
        const newName = rng.pick(['a', 'b', 'c']);
        const inode = from.entries.get(name);
        const target = to.entries.get(newName);
        const action = rng.pick(['rename', 'rename', 'link', 'remove', 'sync']);
        if (step === 20) {
          fs.flush();
          persistent = reachable(fs.root);
          for (const directory of directories) states.set(directory, []);
        } else if (action === 'sync') {
          fs.sync(from);
          states.set(from, []);
        } else if (inode === undefined) {
          if (rng.chance(1, 2)) disk.file(name, 'data', from);
          else states.set(disk.directory(name, from), []);
        } else if (action === 'remove' && inode.entries.size === 0) {
          fs.remove(from, name);
          removed.add(inode);
        } else if (action === 'link' && !inode.isDirectory && target === undefined)
          fs.link(to, newName, inode);
        else if (!reachable(inode).includes(to) && (target?.entries.size ?? 0) === 0) {
          fs.rename(from, name, to, newName);
          removed.add(target);
        }
        for (const [directory, history] of states) history.push(new Map(directory.entries));
      }

      disk.cut('entries');
      const survivors = reachable(fs.root);
      for (const inode of persistent)
        expect(removed.has(inode) || survivors.includes(inode)).toBe(true);
      for (const inode of survivors) {
        expect(inode.links).toBe(survivors.filter((other) => other === inode).length);
        const matches = (state: Map<string, Inode>): boolean =>
          ['a', 'b', 'c'].every((name) => state.get(name) === inode.entries.get(name));
        if (inode.isDirectory)
          expect(states.get(inode)?.some(matches), `round ${round}`).toBe(true);
      }
      const files = new Set(survivors.filter((inode) => !inode.isDirectory));
      expect(readdirSync(disk.backing)).toHaveLength(files.size);
      for (const file of files) file.contents.remove();
    }
  });

  test.each([
    ['unsynced', { kept: { added: 'a' }, new: 'd', created: 'e' }, 0],
    ['entries', { kept: { added: 'a' }, unlinked: 'b', old: 'd' }, 3],
  ] as const)('after a loss of kind %s', (loss, expected, entriesDropped) => {
    const disk = new Fixture();
    const { fs } = disk;
    const kept = disk.directory('kept');
    disk.file('unlinked', 'b');
    disk.file('old', 'd');
    fs.flush();
    fs.remove(fs.root, 'unlinked');
    fs.rename(fs.root, 'old', fs.root, 'new');
    fs.sync(disk.file('created', 'e'));
    fs.sync(disk.file('added', 'a', kept));
    fs.sync(kept);
    expect(disk.cut(loss).counters).toEqual({ bytesWritten: 2, bytesDropped: 0, entriesDropped });
    expect(disk.texts()).toEqual(expected);
  });
});

describe('limits', () => {
  test('the oldest overwritten file is written back when the undo information is full', () => {
    const disk = new Fixture({ undoBytes: 2 * PAGE });
    const files = ['a', 'b', 'c'].map((name) => disk.file(name, 'old'));
    disk.fs.flush();
    disk.file('appended', 'x'.repeat(10 * PAGE));
    for (const file of files) disk.fs.write(file, 0, Buffer.from('new'));
    disk.cut('unsynced');
    expect(disk.texts()).toEqual({ a: 'new', b: 'old', c: 'old', appended: '' });
  });

  test('the oldest change to a directory is committed when the log is full', () => {
    const disk = new Fixture({ entryChanges: 2 });
    for (const name of ['a', 'b', 'c']) disk.directory(name);
    expect(disk.cut('entries').detail).toBe('reverted b, c');
  });

  test.each([
    [false, { old: 'data' }],
    [true, {}],
  ])('old changes are written back unless fsync is failing (%s)', (suspended, expected) => {
    const disk = new Fixture();
    disk.file('old', 'data');
    disk.fs.suspendWriteback(suspended);
    disk.now = DEFAULT_LIMITS.ageMs;
    disk.file('recent', 'data');
    disk.cut('entries');
    expect(disk.texts()).toEqual(expected);
  });

  test('descriptors are reused', () => {
    const disk = new Fixture();
    const before = readdirSync('/dev/fd').length;
    const names = Array.from({ length: 2 * MAX_OPEN_FILES }, (_, index) => String(index));
    for (const name of names) disk.file(name, name);
    expect(Object.values(disk.texts())).toEqual(names);
    expect(readdirSync('/dev/fd').length - before).toBeLessThanOrEqual(MAX_OPEN_FILES);
  });
});
