/** Tests real mounts. Each agent runs in a private mount namespace, which the tests reach through `/proc`. */
import { type ChildProcessWithoutNullStreams as Child, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { given } from '../../base/given.ts';
import { type Random, random } from '../../base/random.ts';
import { AGENT_ENTRY, connectDisk } from './agent-client.ts';
import type { DiskFailures, DiskResult, PowerLoss } from '../../nemesis/disk-requests.ts';
import type { Breakpoint } from '../../nemesis/disk-operations.ts';
import type { NodeDisk } from './node-disk.ts';

const supported = process.getuid?.() === 0 && fs.existsSync('/dev/fuse');
const skipped = supported ? '' : ' (skipped: needs root and /dev/fuse)';
const PATIENCE = { timeout: 60_000, interval: 10 };
const scratch = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'hermes-disk-')));
const children: Child[] = [];

afterAll(() => {
  for (const child of children) child.kill('SIGKILL');
  fs.rmSync(scratch, { recursive: true });
});

/** A mount namespace with a new directory. It outlives its agents, so that a leftover mount would be visible. */
class Namespace {
  readonly directory = fs.mkdtempSync(join(scratch, 'data-'));
  readonly #flags: readonly string[];
  readonly #holder: Child;

  constructor(flags: readonly string[]) {
    this.#flags = flags;
    const root = flags.includes('--user') ? ['--map-root-user'] : [];
    this.#holder = spawn('unshare', [...flags, ...root, 'sh', '-c', 'echo; exec cat']);
    children.push(this.#holder);
  }

  static async create(...flags: string[]): Promise<Namespace> {
    const namespace = new Namespace(['--mount', ...flags]);
    await once(namespace.#holder.stdout, 'data');
    return namespace;
  }

  path(name = ''): string {
    return join(`/proc/${this.#holder.pid}/root`, this.directory, name);
  }

  get mounts(): string[] {
    const lines = fs.readFileSync(`/proc/${this.#holder.pid}/mounts`, 'utf8').split('\n');
    return lines.filter((line) => line.includes(this.directory));
  }

  spawn(...command: string[]): Child {
    const child = spawn('nsenter', [`--target=${this.#holder.pid}`, ...this.#flags, ...command]);
    children.push(child);
    return child;
  }

  agent(directories = [this.directory]): Child {
    return this.spawn(process.execPath, AGENT_ENTRY, 'mounted', ...directories);
  }

  python(script: string): Child {
    const prelude = `import ctypes, errno, fcntl, mmap, os, signal, socket, struct, sys; os.chdir(sys.argv[1])`;
    return this.spawn('python3', '-Suc', `${prelude}\n${script}`, this.directory);
  }

  shell(script: string): Promise<string> {
    return output(this.spawn('sh', '-ec', `cd "$0"; ${script}`, this.directory));
  }
}

async function output({ stdout, stderr }: Child): Promise<string> {
  return (await Promise.all([text(stdout), text(stderr)])).join('').trim();
}

function snapshot(directory: string): string[] {
  return fs
    .readdirSync(directory)
    .sort()
    .flatMap((name) => {
      const path = join(directory, name);
      const stats = fs.lstatSync(path);
      const line = `${name} ${stats.mode.toString(8)} ${stats.uid}:${stats.gid}`;
      if (stats.isDirectory()) return [line, ...snapshot(path).map((entry) => `${name}/${entry}`)];
      const contents = stats.isFile() ? fs.readFileSync(path) : fs.readlinkSync(path);
      return `${line} ${stats.nlink} ${stats.size} ${createHash('sha1').update(contents).digest('hex')}`;
    });
}

function drawOperation(rng: Random): (root: string) => unknown {
  const drawName = (): string =>
    Array.from({ length: rng.pick([1, 1, 2]) }, () => rng.pick(['a', 'b', 'c', 'é'])).join('/');
  const first = drawName();
  const second = drawName();
  const offset = rng.below(20_000);
  const bytes = Buffer.alloc(rng.below(10_000), String(rng.next()));
  const flags = rng.pick(['r+', 'r+', 'w+', 'a+', 'wx+']);
  const write = (path: string, other?: string): string => {
    const descriptor = fs.openSync(path, flags);
    try {
      if (other !== undefined) fs.unlinkSync(path);
      fs.writeSync(descriptor, bytes, 0, bytes.length, offset);
      const result = Buffer.alloc(100);
      return result.toString('hex', 0, fs.readSync(descriptor, result, 0, 100, offset >> 1));
    } finally {
      fs.closeSync(descriptor);
    }
  };
  const operation = rng.pick<(path: string, other: string) => unknown>([
    ...Array.from({ length: 4 }, () => (path: string) => write(path)),
    write,
    (path) => fs.truncateSync(path, offset),
    (path) => fs.mkdirSync(path, offset & 0o777),
    (path) => fs.rmdirSync(path),
    (path) => fs.unlinkSync(path),
    (path) => fs.symlinkSync(second, path),
    (path) => fs.chmodSync(path, offset & 0o2777),
    (path) => fs.lchownSync(path, offset % 3, offset % 5),
    (path) => (fs.utimesSync(path, offset, offset + 0.5), fs.statSync(path).mtimeMs),
    (path) => fs.mkdirSync(path + 'x'.repeat(255)),
    fs.renameSync,
    fs.renameSync,
    fs.linkSync,
  ]);
  return (root) => {
    try {
      return operation(join(root, first), join(root, second));
    } catch (error) {
      return (error as NodeJS.ErrnoException).code;
    }
  };
}

/** Writes a page to one file for each way of making data durable, and to three files that are not synced. */
const DURABLE_CALLS = `
page = mmap.mmap(-1, 4096); page.write(b'x' * 4096)
def create(name, flags=0): return os.open('durable/' + name, os.O_CREAT | os.O_RDWR | flags)
def mapped(name):
    fd = create(name); os.posix_fallocate(fd, 0, 4096); fcntl.flock(fd, fcntl.LOCK_EX)
    memory = mmap.mmap(fd, 4096); memory.write(page[:]); return memory
def aio(fd, flags):
    setup, submit, wait = (206, 209, 208) if os.uname().machine == 'x86_64' else (0, 2, 4)
    call, long, context = ctypes.CDLL(None).syscall, ctypes.c_long, ctypes.c_long()
    address = ctypes.addressof(ctypes.c_char.from_buffer(page))
    block = ctypes.c_char_p(struct.pack('QIIHhIQQqQII', 0, 0, flags, 1, 0, fd, address, 4096, 0, 0, 0, 0))
    assert call(setup, 1, ctypes.byref(context)) == 0
    assert call(submit, context, long(1), ctypes.byref(block)) == 1
    assert call(wait, context, long(1), long(1), ctypes.create_string_buffer(32), None) == 1
os.mkdir('durable')
for prefix, direct in ('', 0), ('direct-', os.O_DIRECT):
    for sync in os.fsync, os.fdatasync:
        fd = create(prefix + sync.__name__, direct); os.write(fd, page); sync(fd)
    os.write(create(prefix + 'O_SYNC', direct | os.O_SYNC), page)
    os.write(create(prefix + 'O_DSYNC', direct | os.O_DSYNC), page)
    os.pwritev(create(prefix + 'RWF_DSYNC', direct), [page], 0, os.RWF_DSYNC)
aio(create('aio-O_DSYNC', os.O_DIRECT | os.O_DSYNC), 0)
aio(create('aio-RWF_DSYNC', os.O_DIRECT), os.RWF_DSYNC)
fd = create('direct-before-another-sync', os.O_DIRECT)
os.write(fd, mmap.mmap(-1, 4096)); os.fsync(fd); os.pwrite(fd, page, 0)
mapped('msync').flush()
os.write(create('unsynced-direct', os.O_DIRECT), page)
mapped('unsynced-mmap')
os.write(create('unsynced-write'), page)`;

describe.skipIf(!supported)(`a mounted disk${skipped}`, () => {
  let namespace: Namespace;
  let disk: NodeDisk;
  const reference = join(scratch, 'reference');
  const read = (name: string): string => fs.readFileSync(namespace.path(name), 'utf8');
  const write = (name: string, data: string, options: fs.WriteFileOptions = {}): void =>
    fs.writeFileSync(namespace.path(name), data, options);
  const cut = (loss: PowerLoss = 'unsynced'): Promise<DiskResult> =>
    disk.request({ op: 'cut', loss, seed: 1 });
  const fail = async (failures: DiskFailures): Promise<DiskResult['counters']> =>
    (await disk.request({ op: 'fail', failures })).counters;
  const setBreakpoint = async (
    breakpoint?: Breakpoint,
    wasKilled?: true,
  ): Promise<DiskResult['counters']> =>
    (await disk.request({ op: 'breakpoint', ...given({ breakpoint, wasKilled }) })).counters;
  const awaitBreakpoint = async (timeoutMs = PATIENCE.timeout): Promise<string | undefined> =>
    (await disk.request({ op: 'await-breakpoint', timeoutMs })).detail;
  const kill = async (child: Child): Promise<void> => {
    child.kill('SIGKILL');
    await once(child, 'exit');
    await setBreakpoint(undefined, true);
  };

  beforeAll(async () => {
    namespace = await Namespace.create();
    fs.chmodSync(namespace.directory, 0o755);
    for (const root of [reference, join(namespace.directory, 'random')]) {
      fs.mkdirSync(join(root, 'a'), { recursive: true, mode: 0o750 });
      fs.writeFileSync(join(root, 'a/é'), 'existing', { mode: 0o400 });
      fs.chownSync(join(root, 'a/é'), 999, 998);
      fs.linkSync(join(root, 'a/é'), join(root, 'b'));
      fs.symlinkSync('a/é', join(root, 'c'));
    }
    disk = await connectDisk(namespace.agent());
  });
  afterEach(async () => {
    await fail({});
    await setBreakpoint();
    await disk.request({ op: 'flush' });
  });
  afterAll(() => disk.close());

  test('starts with the existing contents and behaves like a real directory', async () => {
    const root = namespace.path('random');
    expect(fs.readdirSync(namespace.path())).toEqual(['random']);
    const rng = random(TEST_SEED);
    for (let step = 0; step < cases(600); step++) {
      if (step % 50 === 0) expect(snapshot(root), `step ${step}`).toEqual(snapshot(reference));
      const operation = drawOperation(rng);
      expect(operation(root), `step ${step}`).toBe(operation(reference));
    }
    await disk.request({ op: 'flush' });
    expect(await cut('entries')).toEqual({
      counters: { bytesWritten: 0, bytesDropped: 0, entriesDropped: 0 },
    });
    expect(snapshot(root)).toEqual(snapshot(reference));
  });

  test('keeps the data of every durable call', async () => {
    expect(await output(namespace.python(DURABLE_CALLS))).toBe('');
    expect((await cut()).counters['bytesDropped']).toBe(3 * 4096);
    const names = fs.readdirSync(namespace.path('durable'));
    const lost = names.filter((name) => read(`durable/${name}`) !== 'x'.repeat(4096));
    expect(names).toHaveLength(17);
    expect(lost.sort()).toEqual(['unsynced-direct', 'unsynced-mmap', 'unsynced-write']);
  });

  test.each([
    ['syncfs', 'ctypes.CDLL(None).syncfs(fd)'],
    ['sync', 'os.sync()'],
  ])('keeps exactly what precedes the last of many calls of %s', async (name, call) => {
    const program = `
fd = os.open('${name}-mapped', os.O_CREAT | os.O_RDWR); os.ftruncate(fd, 1); memory = mmap.mmap(fd, 1)
for index in range(1, 51):
    with open('${name}-%d' % index, 'w') as file: file.write('x')
    memory[0] = index; ${call}
print(); sys.stdin.read()`;
    const child = namespace.python(program);
    await once(child.stdout, 'data');
    await kill(child);
    expect((await cut('entries')).counters).toMatchObject({ bytesDropped: 0, entriesDropped: 0 });
    expect([read(`${name}-50`), read(`${name}-mapped`)]).toEqual(['x', String.fromCodePoint(50)]);
    write(`${name}-late`, 'x');
    expect((await cut()).detail).toBe(`dropped 1 bytes of ${name}-late`);
  });

  test('takes neither the age of its own dirty page nor its renewal for a sync (nightly)', async () => {
    for (let second = 0; second < 40; second++) {
      write('aged', 'x', { flag: 'a' });
      await sleep(1000);
      expect((await cut()).counters['bytesDropped'], `after ${second} s`).toBe(1);
    }
    write('aged', 'x', { flag: 'a' });
    await namespace.shell('sync -f .');
    await cut();
    expect(read('aged')).toBe('x');
  });

  test('treats extended attributes and unnamed files as a real directory does', async () => {
    const script = `
def attempt(call, *args):
    try: print(call(*args))
    except OSError as error: print(errno.errorcode[error.errno])
libc = ctypes.CDLL(None, use_errno=True)
fd = os.open('.', os.O_TMPFILE | os.O_RDWR, 0o640); os.write(fd, b'data'); print(os.fstat(fd).st_nlink)
for flags in os.XATTR_REPLACE, os.XATTR_CREATE, os.XATTR_CREATE, os.XATTR_REPLACE, 0:
    attempt(os.setxattr, fd, 'user.é', b'\\0value%d' % flags * 40, flags); attempt(os.getxattr, fd, 'user.é')
os.setxattr(fd, 'user.empty', b''); print(sorted(os.listxattr(fd)), os.getxattr(fd, 'user.empty'))
print(libc.fgetxattr(fd, 'user.é'.encode(), None, 0))
for _ in range(2): attempt(os.removexattr, fd, 'user.é')
os.fsync(fd); print(libc.linkat(-100, b'/proc/self/fd/%d' % fd, -100, b'named', 0x400)); os.close(fd)
print(os.stat('named').st_nlink, os.stat('named').st_mode, os.listxattr('named'), open('named').read())
os.system('cp -p named copy; stat -c %a copy')`;
    const real = await output(
      namespace.python(`os.chdir('${fs.mkdtempSync(join(scratch, 'real-'))}')${script}`),
    );
    expect(real).toMatch(/data\n640$/);
    expect(await output(namespace.python(script))).toBe(real);
    await cut();
    expect(read('named')).toBe('data');
  });

  test('names an unsupported call only after it has failed with an error that the log names', async () => {
    const find = async (line: string): Promise<string | undefined> =>
      (await disk.request({ op: 'unsupported', log: [line] })).detail;
    expect(await find('cannot swap: Invalid argument')).toBeUndefined();
    await output(
      namespace.python(`
for name in 'ab': open(name, 'w').close()
ctypes.CDLL(None).renameat2(-100, b'a', -100, b'b', 2)`),
    );
    expect(await find('cannot swap: Invalid argument')).toContain('RENAME_EXCHANGE');
    expect(await find('Inappropriate ioctl for device')).toBeUndefined();
  });

  test('serves nothing from the caches of the kernel after a power loss', async () => {
    for (const name of ['overwritten', 'appended', 'unlinked']) write(name, 'old');
    await disk.request({ op: 'flush' });
    write('overwritten', 'new', { flag: 'r+' });
    write('appended', 'new', { flag: 'a' });
    fs.renameSync(namespace.path('unlinked'), namespace.path('renamed'));
    expect(['overwritten', 'appended', 'renamed'].map(read)).toEqual(['new', 'oldnew', 'old']);
    expect((await cut('entries')).detail).toBe(
      'dropped 3 bytes of overwritten, 3 bytes of appended; reverted renamed, unlinked',
    );
    expect(fs.statSync(namespace.path('appended')).size).toBe(3);
    expect(fs.existsSync(namespace.path('renamed'))).toBe(false);
    expect(['overwritten', 'appended', 'unlinked'].map(read)).toEqual(['old', 'old', 'old']);
  });

  test('checks permissions, and supports sockets and large directories', async () => {
    const script = `
os.mkdir('private', 0o700); os.mkdir('own', 0o700); os.chown('own', 999, 998); os.setgid(998); os.setuid(999)
server = socket.socket(socket.AF_UNIX); server.bind('own/socket'); server.listen()
socket.socket(socket.AF_UNIX).connect('own/socket')
for index in range(300): os.mkdir('own/%0200d' % index)
print(os.stat('own/socket')[4:6], os.access('private', os.R_OK), len(set(os.listdir('own'))))`;
    expect(await output(namespace.python(script))).toBe('(999, 998) False 301');
  });

  test('counts a short write as failed', async () => {
    write('existing', 'data');
    await fail({ write: 'ENOSPC', sparesOverwrites: true });
    write('existing', 'longer', { flag: 'r+' });
    const script = `print(os.write(os.open('existing', os.O_WRONLY), b'x' * 5000))`;
    expect(await output(namespace.python(script))).toBe('4096');
    expect(await fail({})).toMatchObject({ writesFailed: 1 });
  });

  test('lets a later fsync save the pages of a failed one if they stay dirty', async () => {
    await fail({ sync: 'EIO', staysDirty: true });
    expect(() => write('retried', 'data', { flush: true })).toThrow('EIO');
    await fail({});
    write('retried', '', { flag: 'a', flush: true });
    await cut();
    expect(read('retried')).toBe('data');
  });

  test('fails writes and fsyncs, and a failed fsync makes nothing durable', async () => {
    for (const errno of ['ENOSPC', 'EIO'] as const) {
      await fail({ write: errno });
      expect(() => write('failed', 'data')).toThrow(errno);
      expect(await fail({})).toMatchObject({ writesFailed: 1, syncsFailed: 0 });
    }
    await fail({ sync: 'EIO' });
    expect(() => write('unsynced', 'data', { flush: true })).toThrow('EIO');
    expect(await fail({ syncDelayMs: 5 })).toMatchObject({ writesFailed: 0, syncsFailed: 1 });
    write('delayed', 'data', { flush: true });
    expect(await fail({})).toMatchObject({ syncsDelayed: 1 });
    await cut();
    expect(['failed', 'unsynced', 'delayed'].map(read)).toEqual(['', '\0\0\0\0', 'data']);
  });

  test('holds an operation across signals until the breakpoint is removed or the caller is killed', async () => {
    const stall = async (name: string): Promise<Child> => {
      await setBreakpoint({ step: 'sync' });
      // Python's own fsync would retry after EINTR.
      const child = namespace.python(`
signal.signal(signal.SIGUSR1, lambda *_: None)
fd = os.open('${name}', os.O_CREAT | os.O_WRONLY); os.write(fd, b'data'); print(ctypes.CDLL(None).fsync(fd))`);
      expect(await awaitBreakpoint()).toBe(`first sync of ${name}`);
      child.kill('SIGUSR1');
      expect(read(name)).toBe('data');
      return child;
    };
    await kill(await stall('killed'));
    const released = output(await stall('released'));
    await setBreakpoint();
    expect(await released).toBe('0');
    await cut();
    expect(['killed', 'released'].map(read)).toEqual(['', 'data']);
  });

  test('does not count the update of a configuration file', async () => {
    await setBreakpoint();
    const script = `open('.hermes-config', 'w').write('a'); os.rename('.hermes-config', 'db.conf')`;
    expect(await output(namespace.python(script))).toBe('');
    expect(await setBreakpoint()).toEqual({});
  });

  test('stops a program exactly before each of its steps', async () => {
    const program = (name: string): Child =>
      namespace.python(`
os.mkdir('${name}'); fd = os.open('${name}/17.tmp', os.O_CREAT | os.O_WRONLY)
os.write(fd, b'a'); os.write(fd, b'b'); os.fsync(fd)
os.rename('${name}/17.tmp', '${name}/log'); os.fsync(os.open('${name}', os.O_RDONLY))
os.ftruncate(fd, 1); os.unlink('${name}/log')`);
    // Each step is listed with the files that exist before it.
    const steps = {
      'creation of */*.tmp': [],
      'first write to */*.tmp': ['17.tmp='],
      'write to */*.tmp': ['17.tmp=a'],
      'first sync of */*.tmp': ['17.tmp=ab'],
      'rename of */*.tmp': ['17.tmp=ab'],
      'directory sync of */ after a rename': ['log=ab'],
      'truncation of */log': ['log=ab'],
      'removal of */log': ['log=a'],
    };
    await setBreakpoint();
    expect(await output(program('run0'))).toBe('');
    expect(Object.keys(await setBreakpoint())).toEqual(['creation of *', ...Object.keys(steps)]);
    for (const [i, [step, files]] of Object.entries(steps).entries()) {
      const name = `run${i + 1}`;
      await setBreakpoint({ step });
      const child = program(name);
      expect(await awaitBreakpoint()).toBe(step);
      await kill(child);
      const contents = fs
        .readdirSync(namespace.path(name))
        .map((file) => `${file}=${read(`${name}/${file}`)}`);
      expect(contents, step).toEqual(files);
    }
  });

  test('skips delayed operations and other files, and removes a breakpoint that does not trip', async () => {
    const syncAll = (): Child =>
      namespace.python(`
for name in 'file1', 'file2', 'other':
    fd = os.open(name, os.O_CREAT | os.O_WRONLY | os.O_APPEND); os.write(fd, b'x'); os.fsync(fd)`);
    const crash = async (breakpoint: Breakpoint): Promise<string | undefined> => {
      await setBreakpoint(breakpoint);
      const child = syncAll();
      const step = await awaitBreakpoint();
      await kill(child);
      return step;
    };
    const delaysMs = { 'first sync of file*': 1e9 };
    expect(await crash({ step: 'sync', delaysMs })).toBe('first sync of other');
    expect(await crash({ step: 'sync', sameFile: true })).toBe('first sync of other');
    await setBreakpoint({});
    expect(await awaitBreakpoint(1)).toBeUndefined();
    expect(await output(syncAll())).toBe('');
  });

  test('damages files durably, even while it is failing', async () => {
    write('victim', 'first', { flush: true });
    await disk.request({ op: 'copy', files: ['victim'] });
    write('victim', 'second', { flush: true });
    await fail({ write: 'EIO', sync: 'EIO' });
    await setBreakpoint({});
    await disk.request({ op: 'damage', damage: 'stale', files: ['victim'], seed: 1 });
    await cut();
    expect(read('victim')).toBe('first');
  });
});

/** Causes the same failures on the mount and on ext4. */
interface FailingDisk {
  failSyncs(fails: boolean): Promise<unknown>;
  fill(): Promise<unknown>;
  cutPower(): Promise<unknown>;
  close(): Promise<unknown>;
}

async function openMount(namespace: Namespace): Promise<FailingDisk> {
  const disk = await connectDisk(namespace.agent());
  const fail = (failures: DiskFailures): Promise<unknown> => disk.request({ op: 'fail', failures });
  return {
    failSyncs: (fails) => fail(fails ? { sync: 'EIO' } : {}),
    fill: () => fail({ write: 'ENOSPC', sparesOverwrites: true }),
    cutPower: () => disk.request({ op: 'cut', loss: 'unsynced', seed: 1 }),
    close: () => disk.close(),
  };
}

/** The loop device is released with the mount, and so at the latest with the namespace. */
async function openExt4(namespace: Namespace): Promise<FailingDisk> {
  const run = async (script: string): Promise<void> =>
    expect(await namespace.shell(`cd /; PATH=$PATH:/usr/sbin; ${script}`)).toBe('');
  // A commit of the journal during the failure would make the file system read-only.
  const mount = 'mount -o loop,commit=600,noinit_itable "$0.img" "$0"';
  await run(`truncate -s 16M "$0.img"; mkfs.ext4 -q -b4096 -m0 "$0.img"; ${mount}`);
  return {
    // Writes beyond the size limit of a loop device fail. The calls are LOOP_GET_STATUS64 and LOOP_SET_STATUS64.
    async failSyncs(fails) {
      const script = `
device = os.open('${namespace.mounts[0]?.split(' ')[0]}', os.O_RDONLY); assert os.fstat(device).st_rdev == os.stat('.').st_dev
status = bytearray(232); fcntl.ioctl(device, 0x4C05, status)
struct.pack_into('Q', status, 32, ${fails ? 4096 : 0}); fcntl.ioctl(device, 0x4C04, status)`;
      expect(await output(namespace.python(script))).toBe('');
    },
    fill: async () =>
      expect(await namespace.shell('exec dd if=/dev/zero of=filler bs=4096')).toContain('No space'),
    // The probes sync every file, so a power loss would only empty the page cache.
    cutPower: () => run(`umount "$0"; ${mount}`),
    close: () => run('umount "$0"'),
  };
}

const hasExt4 = supported && ['/dev/loop-control', '/usr/sbin/mkfs.ext4'].every(fs.existsSync);

describe.skipIf(!hasExt4).each([
  ['the mount', openMount],
  ['ext4', openExt4],
])(`%s${hasExt4 ? '' : ' (skipped: needs root, FUSE, loop devices and mkfs.ext4)'}`, (_, open) => {
  let namespace: Namespace;
  let disk: FailingDisk;
  const PRELUDE = `
def file(name): return os.open(name, os.O_CREAT | os.O_RDWR)
def attempt(call, *args):
    try: print(call(*args))
    except OSError as error: print(errno.errorcode[error.errno])`;
  const probe = (script: string): Promise<string> => output(namespace.python(PRELUDE + script));
  /** Returns the runs of equal bytes, such as `4196 o, 100 \0`. */
  const listRuns = (name: string): string =>
    [...fs.readFileSync(namespace.path(name), 'latin1').matchAll(/(.)\1*/g)]
      .map(([run, byte]) => `${run.length} ${byte}`)
      .join(', ');

  beforeAll(async () => {
    namespace = await Namespace.create();
    disk = await open(namespace);
  });
  afterAll(() => disk.close());

  test('keeps the pages of a failed fsync readable, but saves only those that are written again', async () => {
    const names = ['overwritten', 'continued', 'rewritten', 'touched'];
    const forEachFile = `\nfor name in ${JSON.stringify(names)}: fd = file(name);`;
    await probe(`${forEachFile} os.write(fd, b'o' * 4196); os.fsync(fd)
os.write(file('overwritten'), b'n' * 4096)
for name in 'continued', 'rewritten', 'touched': os.pwrite(file(name), b'n' * 8192, 4196)`);
    await disk.failSyncs(true);
    expect(await probe(`${forEachFile} attempt(os.fsync, fd)`)).toBe('EIO\nEIO\nEIO\nEIO');
    await disk.failSyncs(false);
    const errors = await probe(`
os.pwrite(file('continued'), b'l' * 8192, 12388)
os.pwrite(file('rewritten'), b'n' * 8192, 4196)
os.pwrite(file('touched'), b'n', 8192)${forEachFile} os.fsync(fd)`);
    expect(errors).toBe('');
    expect(names.map(listRuns)).toEqual([
      '4096 n, 100 o',
      '4196 o, 8192 n, 8192 l',
      '4196 o, 8192 n',
      '4196 o, 8192 n',
    ]);
    await disk.cutPower();
    expect(names.map(listRuns)).toEqual([
      '4196 o',
      '4196 o, 8092 \0, 100 n, 8192 l',
      '4196 o, 8192 n',
      '4196 o, 3996 \0, 4096 n, 100 \0',
    ]);
  });

  test('writes only to allocated blocks when it is full, and reports no free space', async () => {
    const errors = await probe(`
os.write(file('short'), b'x' * 100)
os.ftruncate(file('sparse'), 1 << 20)
ctypes.CDLL(None).fallocate(file('reserved'), 1, ctypes.c_long(0), ctypes.c_long(8192))
os.posix_fallocate(file('allocated'), 0, 8192)
os.posix_fallocate(file('truncated'), 0, 8192); os.truncate('truncated', 1)
for name in 'short', 'sparse', 'reserved', 'allocated', 'truncated': os.fsync(file(name))`);
    expect(errors).toBe('');
    await disk.fill();
    const probes = {
      "os.pwrite, file('short'), b'x' * 1000000, 100": '3996',
      "os.pwrite, file('short'), b'x', 4096": 'ENOSPC',
      "os.pwrite, file('short'), b'y' * 4096, 0": '4096',
      "os.write, file('sparse'), b'x' * 1000000": 'ENOSPC',
      "os.write, file('reserved'), b'x' * 4096": '4096',
      "os.write, file('allocated'), b'x' * 8192": '8192',
      "os.pwrite, file('truncated'), b'x', 4096": 'ENOSPC',
      "os.posix_fallocate, file('allocated'), 0, 4096": 'None',
      "os.posix_fallocate, file('allocated'), 0, 1 << 20": 'ENOSPC',
      "lambda: os.statvfs('.').f_bavail": '0',
    };
    const script = Object.keys(probes).map((call) => `\nattempt(${call})`);
    expect((await probe(script.join(''))).split('\n')).toEqual(Object.values(probes));
  });
});

describe.skipIf(!supported)(`the disk agent${skipped}`, () => {
  const serverOf = ({ pid }: Child): number =>
    Number(fs.readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'));
  const isRunning = (pid: number): boolean => {
    try {
      return !/\) Z /.test(fs.readFileSync(`/proc/${pid}/stat`, 'utf8'));
    } catch {
      return false;
    }
  };

  test('mounts two directories in a user namespace, and unmounts them on SIGTERM', async () => {
    const namespace = await Namespace.create('--user');
    await namespace.shell('mkdir a b; echo old > a/file');
    const agent = namespace.agent(['a', 'b'].map((name) => join(namespace.directory, name)));
    const disk = await connectDisk(agent);
    await namespace.shell('echo new >> a/file; echo new > b/file');
    const { counters } = await disk.request({ op: 'cut', loss: 'unsynced', seed: 1 });
    expect([counters['bytesDropped'], await namespace.shell('cat */file')]).toEqual([8, 'old']);
    agent.kill('SIGTERM');
    expect(await once(agent, 'exit')).toEqual([0, null]);
    expect(namespace.mounts).toEqual([]);
  });

  test('leaves no mount or process after SIGKILL, even if a file is open', async ({ expect }) => {
    const namespace = await Namespace.create();
    const agent = namespace.agent();
    await connectDisk(agent);
    const server = serverOf(agent);
    await once(
      namespace.spawn('sh', '-c', 'exec 3>"$0/file"; echo; exec cat', namespace.directory).stdout,
      'data',
    );
    agent.kill('SIGKILL');
    await expect.poll(() => [isRunning(server), namespace.mounts], PATIENCE).toEqual([false, []]);
  });

  test('reports the death of its server, and removes the mount', async () => {
    const namespace = await Namespace.create();
    const agent = namespace.agent();
    const disk = await connectDisk(agent);
    process.kill(serverOf(agent), 'SIGKILL');
    await expect(disk.request({ op: 'flush' })).rejects.toThrow('exited with SIGKILL');
    await disk.close();
    await disk.close();
    expect(namespace.mounts).toEqual([]);
  });

  test('reports why it cannot start', async () => {
    const namespace = await Namespace.create();
    const command = [process.execPath, AGENT_ENTRY, 'mounted', namespace.directory];
    await expect(connectDisk(namespace.spawn('unshare', '--user', ...command))).rejects.toThrow(
      'cannot mount FUSE',
    );
    await expect(connectDisk(spawn('sh', ['-c', 'echo no image >&2; exit 3']))).rejects.toThrow(
      'status 3: no image',
    );
    await expect(connectDisk(spawn(join(scratch, 'missing')))).rejects.toThrow('ENOENT');
  });
});
