/** Runs a command in a QEMU guest with the kernel of `--exact`, for machines that lack `sch_netem`. */
import { readFileSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import { PROGRAM_EXIT } from '../../extensions/exact/guest-failure.ts';
import {
  describeImage,
  describeScriptImage,
  type ImageContents,
} from '../../extensions/exact/guest-image.ts';
import { findKernel, QEMU } from '../../extensions/exact/host-programs.ts';
import { runTool } from './tool.ts';

const QEMU_FLAGS = [
  // Without RDRAND, Node would wait while the kernel gathers entropy in a busy loop.
  '-accel tcg -cpu Nehalem,+rdrand -m 4096',
  // The guest's clock counts instructions and skips idle time, so the host's load does not affect measured latencies.
  '-icount shift=0,sleep=off',
  '-nodefaults -no-user-config -nic none -display none -no-reboot',
].flatMap((text) => text.split(' '));

const KERNEL_FLAGS = [
  'console=ttyS0 quiet panic=-1 mitigations=off tsc=reliable no_timer_check cryptomgr.notests',
  'init_on_alloc=0 transparent_hugepage=never nowatchdog lsm=capability',
  // Fixed addresses let QEMU reuse its translation of a program for every process that runs it.
  'nokaslr norandmaps',
].join(' ');

/** Returns whether this machine has the kernel and the programs that a guest needs. */
export function canRunGuest(): boolean {
  try {
    findKernel();
    return true;
  } catch (error) {
    if (error instanceof UserError) return false;
    throw error;
  }
}

/**
 * Runs a command as root and returns its stdout. The guest has a copy of the image's contents, but no network device,
 * disk or shared directory. Its image and output are written to `dir`, which the caller removes.
 */
export async function runInGuest(
  command: readonly string[],
  dir: string,
  { timeoutMs, ...contents }: Omit<ImageContents, 'packages'> & { readonly timeoutMs: number },
): Promise<string> {
  const image = join(dir, 'image');
  const console = join(dir, 'console');
  const stdout = join(dir, 'stdout');
  const programs = await describeImage({ ...contents, packages: [] });
  const script = await describeScriptImage(`${command.map(shellQuote).join(' ')} >/dev/ttyS1`);
  // The kernel unpacks concatenated archives in order, so the script's init replaces that of `--exact`.
  for (const part of [programs, script])
    await appendFile(image, Buffer.concat([...part.archive()]));
  const boot = ['-kernel', programs.kernel.path, '-initrd', image, '-append', KERNEL_FLAGS];
  const ports = ['-serial', `file:${console}`, '-serial', `file:${stdout}`];
  // The parent-death signal stops QEMU even if the test process is killed.
  const qemu = ['setpriv', '--pdeathsig', 'KILL', QEMU, ...QEMU_FLAGS, ...boot, ...ports];
  await runTool(qemu, { timeoutMs });
  const log = readFileSync(console, 'utf8');
  if (!log.includes(`${PROGRAM_EXIT} 0`))
    throw new Error(`the command failed in the guest:\n${log}`);
  return readFileSync(stdout, 'utf8');
}
