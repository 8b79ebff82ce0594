/**
 * A disk agent that puts each data directory on ext4 on a loop device, to confirm findings of the FUSE file system on
 * a real one. It supports `flush`, and `cut` with `unsynced`. It needs root, `mkfs.ext4`, `losetup` and `perl`.
 *
 *     HERMES_DISK_AGENT=$PWD/bench/ext4-disk.ts npx hermes fuzz …
 *
 * It is not part of the product, because the shutdown ioctl stops whichever file system a directory is on.
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { serveDisk } from '../src/cluster/disk/agent.ts';
import { compareWithCopy } from '../src/cluster/disk/damage/damage-file.ts';
import { findFiles } from '../src/cluster/disk/damage/data-files.ts';
import { SavedCopies } from '../src/cluster/disk/damage/saved-copies.ts';
import { openDirectories, outermost } from '../src/cluster/disk/data-directories.ts';
import type { DiskRequest, DiskResult } from '../src/nemesis/disk-requests.ts';
import type { NodeDisk } from '../src/cluster/disk/node-disk.ts';

const IMAGE_BYTES = 4 * 1024 ** 3;

/** Checks and stops the file system through the same descriptor, so that the path cannot change in between. */
const SHUTDOWN = String.raw`
  my ($directory, $image) = @ARGV;
  open(my $handle, "<", $directory) or die "$directory: $!\n";
  my $device = (stat $handle)[0];
  my $number = (($device >> 8) & 0xfff) . ":" . (($device & 0xff) | (($device >> 12) & 0xfff00));
  open(my $backing, "<", "/sys/dev/block/$number/loop/backing_file") or die "$directory is not on a loop device\n";
  <$backing> eq "$image\n" or die "$directory is not on $image\n";
  my $no_log_flush = pack("L", 2);
  ioctl($handle, 0x8004587d, $no_log_flush) or die "cannot shut down $directory: $!\n";`;

class Ext4Directory {
  readonly #directory: string;
  /** The image is unlinked, so that it disappears with the last mount even after SIGKILL. */
  readonly #image: number;
  #mounted = false;
  #device = '';
  #writtenBefore = 0;

  constructor(directory: string) {
    this.#directory = directory;
    const path = join(tmpdir(), `hermes-ext4-${crypto.randomUUID()}.img`);
    this.#image = fs.openSync(path, 'wx+', 0o600);
    fs.unlinkSync(path);
    fs.ftruncateSync(this.#image, IMAGE_BYTES);
  }

  /** Formats the image with a copy of the directory, and mounts it over the directory. */
  create(): void {
    const { uid, gid, mode } = fs.statSync(this.#directory);
    const options = `lazy_itable_init=1,lazy_journal_init=1,nodiscard,root_owner=${uid}:${gid}`;
    this.#run(
      'mkfs.ext4',
      '-q',
      '-b4096',
      '-m0',
      '-E',
      options,
      '-d',
      this.#directory,
      '/proc/self/fd/3',
    );
    this.#mount();
    fs.chmodSync(this.#directory, mode);
    fs.rmdirSync(join(this.#directory, 'lost+found'));
    this.flush();
  }

  flush(): void {
    this.#run('sync', '-f', this.#directory);
    this.#writtenBefore = this.#writtenToDevice();
  }

  /** The bytes that reached the device since the last flush or power loss, including the journal. */
  get bytesWritten(): number {
    return this.#writtenToDevice() - this.#writtenBefore;
  }

  cut(): void {
    this.#run(
      'perl',
      '-e',
      SHUTDOWN,
      this.#directory,
      fs.readlinkSync(`/proc/self/fd/${this.#image}`),
    );
    this.unmount();
    this.#mount();
    this.flush();
  }

  unmount(): void {
    if (this.#mounted) this.#run('umount', '--lazy', '-n', this.#directory);
    this.#mounted = false;
  }

  /** Uses a new loop device each time, because another mount namespace may still hold the stopped file system. */
  #mount(): void {
    const device = this.#run('losetup', '--find', '--show', '/proc/self/fd/3');
    try {
      this.#run('mount', '-n', '-t', 'ext4', '-o', 'noinit_itable', device, this.#directory);
      this.#mounted = true;
      this.#device = basename(device);
    } finally {
      // The kernel defers this until the last mount of the device is gone.
      this.#run('losetup', '--detach', device);
    }
  }

  #writtenToDevice(): number {
    const fields = fs.readFileSync(`/sys/block/${this.#device}/stat`, 'utf8').trim().split(/\s+/);
    return Number(fields[6]) * 512;
  }

  /** Runs a command with the image as descriptor 3. */
  #run(command: string, ...args: string[]): string {
    const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin:/sbin` };
    return execFileSync(command, args, {
      env,
      stdio: ['ignore', 'pipe', 'pipe', this.#image],
      encoding: 'utf8',
    }).trim();
  }
}

async function openExt4(paths: readonly string[]): Promise<NodeDisk> {
  const directories = outermost(paths.map((path) => fs.realpathSync(path)));
  const disks = directories.map((directory) => new Ext4Directory(directory));
  const copies = new SavedCopies(tmpdir());
  const close = async (): Promise<void> => disks.forEach((disk) => disk.unmount());
  try {
    for (const disk of disks) disk.create();
  } catch (error) {
    await close();
    throw error;
  }

  /** The kernel does not report what it discards, so the files are compared with copies from before the power loss. */
  const cut = (): DiskResult => {
    const files = findFiles(directories, ['**']);
    copies.save(files);
    const bytesWritten = disks.reduce((sum, disk) => sum + disk.bytesWritten, 0);
    for (const disk of disks) disk.cut();
    const counters = { bytesWritten, bytesDropped: 0, entriesDropped: 0 };
    for (const file of files) {
      const copy = copies.get(file);
      if (copy === undefined) continue;
      const exists = fs.existsSync(file.path);
      counters.bytesDropped += exists ? compareWithCopy(file, copy).bytes : copy.size;
      if (!exists) counters.entriesDropped += 1;
    }
    return { counters };
  };

  const request = async (request: DiskRequest): Promise<DiskResult> => {
    if (request.op === 'cut' && request.loss === 'unsynced') return cut();
    if (request.op === 'flush') for (const disk of disks) disk.flush();
    // A request to heal the disk has nothing to do.
    else if (request.op !== 'fail' || Object.keys(request.failures).length > 0)
      throw new Error(`the ext4 disk does not support ${JSON.stringify(request)}`);
    return { counters: {} };
  };
  return { request, close };
}

const [mode, ...paths] = process.argv.slice(2);
await serveDisk(mode === 'plain' ? openDirectories(paths, mode) : openExt4(paths));
