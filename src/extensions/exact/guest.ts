/** Runs one guest in QEMU's software emulation, whose clock counts instructions. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { UserError } from '../../base/user-error.ts';
import { findTool, runTool } from '../../cluster/netns/tool.ts';
import { observeChild, type ObservedChild } from '../../cluster/observe-child.ts';
import { spawnGroup } from '../../cluster/watchdog.ts';
import { explainConsole } from './guest-failure.ts';
import { QEMU } from './host-programs.ts';
import type { BootMessage, Frame, RunMessage } from './protocol.ts';
import { MAILBOX, NO_EVENT, PAUSE_SLOT } from './protocol.ts';

/** The files in a guest's working directory. The first two make up a snapshot. */
export const GUEST_FILES = {
  memory: 'memory',
  devices: 'devices.qcow2',
  kernel: 'kernel',
  image: 'image',
} as const;

const POLL_MS = 20;
/** A healthy guest reports twice per second of its own time, and its boot is silent for about 20 s on an idle host. */
const STALL_MS = 300_000;

const KERNEL_FLAGS = [
  'console=ttyS0 quiet panic=-1 nokaslr mitigations=off tsc=reliable no_timer_check cryptomgr.notests',
  'init_on_alloc=0 rcupdate.rcu_expedited=1 transparent_hugepage=never nowatchdog lsm=capability',
  `memmap=${MAILBOX.bytes}$${MAILBOX.address}`,
].join(' ');

/** Thrown if a guest exits or hangs, which says nothing about the system in it. */
export class GuestError extends Error {
  readonly console: string;
  constructor(message: string, console: string) {
    super(message);
    this.console = console;
  }
}

export interface GuestOptions {
  /** An empty directory, except for `GUEST_FILES`. */
  readonly dir: string;
  readonly memoryMb: number;
  /** With a `RunMessage`, the guest resumes from the snapshot. Otherwise it boots, and its memory goes to the file. */
  readonly message: BootMessage | RunMessage | undefined;
  readonly shellAt?: number | undefined;
  readonly stallMs?: number | undefined;
  /** Whether to keep QEMU's main thread busy, which must not affect the guest. */
  readonly disturbs?: boolean | undefined;
}

interface MonitorMessage {
  readonly event?: string;
  readonly error?: { readonly desc: string };
  readonly return?: unknown;
}

function listFlags(memoryMb: number, boots: boolean): string[] {
  const flags = [
    // Without a fixed size of the translation cache, the host's memory would decide when it is flushed.
    '-machine pc,memory-backend=ram -accel tcg,thread=single,tb-size=512 -smp 1 -cpu Nehalem',
    `-m ${memoryMb} -object memory-backend-file,id=ram,size=${memoryMb}M,mem-path=${GUEST_FILES.memory},share=${boots ? 'on' : 'off'}`,
    // An instruction takes 2 ns, and idle time is skipped. Recording, although discarded, keeps QEMU's main thread from
    // skipping time while the processor's thread is still counting instructions.
    '-icount shift=1,sleep=off,align=off,rr=record,rrfile=/dev/null',
    '-rtc clock=vm,base=2024-01-01T00:00:00 -seed 1',
    '-nodefaults -no-user-config -nic none -display none -no-reboot -S -qmp stdio',
    // The outputs are files, because a full pipe would make the guest wait.
    '-serial file:console -device virtio-serial-pci,addr=4,max_ports=3',
    '-chardev file,id=frames,path=frames -device virtserialport,chardev=frames,nr=1',
    '-chardev pipe,id=input,path=input -device virtserialport,chardev=input,nr=2',
    `-device loader,file=mailbox,addr=${MAILBOX.address},force-raw=on`,
    `-device pvpanic-pci,addr=${PAUSE_SLOT} -action panic=pause -drive if=none,format=qcow2,file=${GUEST_FILES.devices}`,
  ].flatMap((text) => text.split(' '));
  const { kernel, image } = GUEST_FILES;
  return boots ? [...flags, '-kernel', kernel, '-initrd', image, '-append', KERNEL_FLAGS] : flags;
}

export class Guest implements AsyncDisposable {
  readonly #options: GuestOptions;
  readonly #child: ReturnType<typeof spawnGroup>;
  readonly #observed: ObservedChild;
  readonly #responses: PromiseWithResolvers<unknown>[] = [];
  readonly #buffer = Buffer.allocUnsafe(2 ** 20);
  #offset = 0;
  #exit: string | undefined;
  #isPaused = false;

  /** Starts or resumes a guest. Throws a `UserError` if the message is too large. */
  static async start(options: GuestOptions): Promise<Guest> {
    const { dir, message = {}, shellAt = NO_EVENT } = options;
    const json = Buffer.from(JSON.stringify(message));
    if (json.length > MAILBOX.bytes - MAILBOX.headerBytes)
      throw new UserError(
        `the plan exceeds ${MAILBOX.bytes / 2 ** 20} MB, the limit of --exact.`,
        'Use fewer operations.',
      );
    const header = Buffer.from(Int32Array.of(json.length, shellAt).buffer);
    writeFileSync(join(dir, 'mailbox'), Buffer.concat([header, json]));
    await runTool(['mkfifo', join(dir, 'input')]);
    const guest = new Guest(options);
    try {
      await guest.#call('qmp_capabilities');
      // The memory is already in a file, so a snapshot holds only the state of the processor and the devices.
      await guest.#call('migrate-set-capabilities', {
        capabilities: [{ capability: 'x-ignore-shared', state: true }],
      });
      if ('plan' in message) await guest.#monitor('loadvm ready');
      await guest.#call('cont');
      return guest;
    } catch (error) {
      await guest[Symbol.asyncDispose]();
      throw error;
    }
  }

  private constructor(options: GuestOptions) {
    const { dir, memoryMb, message = {} } = options;
    this.#options = options;
    this.#child = spawnGroup(
      [findTool(QEMU) ?? QEMU, ...listFlags(Number(memoryMb), !('plan' in message))],
      { cwd: dir, env: {} },
    );
    this.#observed = observeChild(this.#child);
    createInterface({ input: this.#child.stdout as Readable }).on('line', (line) => {
      const { event, error, return: result } = JSON.parse(line) as MonitorMessage;
      if (event === 'STOP') this.#isPaused = true;
      if (error !== undefined)
        this.#responses.shift()?.reject(this.#fail(`QEMU failed: ${error.desc}`));
      if (result !== undefined) this.#responses.shift()?.resolve(result);
    });
    void this.#observed.ended.then((status) => {
      this.#exit = status ?? 'not started';
      for (const { reject } of this.#responses.splice(0)) reject(this.#explainExit());
    });
  }

  /**
   * Yields the guest's frames, each with its bytes, until it pauses itself. Throws a `GuestError` if it exits or hangs,
   * a `UserError` that it reports, or the reason of `signal` once that is aborted.
   */
  async *frames(signal: AbortSignal): AsyncGenerator<readonly [Frame, Buffer]> {
    const { dir, stallMs = STALL_MS } = this.#options;
    await using file = await open(join(dir, 'frames'));
    let pending = Buffer.alloc(0);
    // Counting polls instead of time keeps a suspended host from looking like a guest that hangs.
    for (let idlePolls = 0; ; idlePolls++) {
      signal.throwIfAborted();
      const isPaused = this.#isPaused;
      const exit = this.#exit;
      const { buffer, bytesRead } = await file.read(this.#buffer, { position: this.#offset });
      this.#offset += bytesRead;
      pending = Buffer.concat([pending, buffer.subarray(0, bytesRead)]);
      for (let end; (end = pending.indexOf('\n') + 1) > 0;) {
        const frame = JSON.parse(pending.toString('utf8', 0, end)) as Frame;
        if (frame.type === 'error')
          throw new UserError(`in the guest, ${frame.message}`, frame.hint);
        const next = end + (frame.type === 'file' ? frame.bytes : 0);
        if (next > pending.length) break;
        yield [frame, pending.subarray(end, next)];
        pending = pending.subarray(next);
      }
      if (bytesRead > 0) idlePolls = 0;
      else if (isPaused) return;
      else if (exit !== undefined) throw this.#explainExit();
      else if (idlePolls * POLL_MS > stallMs)
        throw this.#fail(`the guest reported nothing for ${stallMs / 1000} s`);
      else await this.#wait();
    }
  }

  /**
   * Makes the next pause repeatable. When the guest pauses, QEMU's main thread skips to the next timer only if the
   * processor's thread has stopped first. On one core and without preemption on wake-up, it has.
   */
  async serializeThreads(): Promise<void> {
    const [cpu] = (await this.#call('query-cpus-fast')) as [{ 'thread-id': number }];
    const stat = readFileSync(`/proc/${cpu['thread-id']}/stat`, 'utf8');
    const pid = `${this.#child.pid}`;
    const core = stat.split(') ')[1]?.split(' ')[36] ?? '';
    await runTool(['chrt', '--all-tasks', '--batch', '--pid', '0', pid]);
    await runTool(['taskset', '--all-tasks', '--cpu-list', '--pid', core, pid]);
  }

  /** Completes the snapshot of a paused guest. */
  async save(): Promise<void> {
    await this.#monitor('savevm ready');
    await this.#call('quit');
    await this.#observed.ended;
  }

  /** Sends a line to the shell of a paused guest, and lets it continue. */
  async send(line: string): Promise<void> {
    // Opening a pipe only for writing would block if QEMU has exited.
    writeFileSync(join(this.#options.dir, 'input'), `${JSON.stringify(line)}\n`, { flag: 'r+' });
    this.#isPaused = false;
    await this.#call('cont');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#observed.end(0);
  }

  async #wait(): Promise<void> {
    if (this.#options.disturbs !== true) return sleep(POLL_MS);
    for (const endMs = performance.now() + POLL_MS; performance.now() < endMs;)
      await this.#call('query-status');
  }

  #call(execute: string, args: object = {}): Promise<unknown> {
    if (this.#exit !== undefined) return Promise.reject(this.#explainExit());
    const response = Promise.withResolvers();
    this.#responses.push(response);
    this.#child.stdin?.write(`${JSON.stringify({ execute, arguments: args })}\n`);
    return response.promise;
  }

  /** These commands print nothing unless they fail. */
  async #monitor(command: string): Promise<void> {
    const output = await this.#call('human-monitor-command', { 'command-line': command });
    if (output !== '') throw this.#fail(`QEMU failed: ${String(output).trim()}`);
  }

  #explainExit(): GuestError {
    const { console } = this.#fail('');
    const otherwise = this.#exit === 'exit 0' ? 'the guest stopped' : `QEMU ended (${this.#exit})`;
    return this.#fail(explainConsole(console, this.#options.memoryMb) ?? otherwise);
  }

  #fail(message: string): GuestError {
    const path = join(this.#options.dir, 'console');
    const console = existsSync(path) ? readFileSync(path, 'utf8').replaceAll('\r', '') : '';
    return new GuestError(message, console + this.#observed.output());
  }
}
