/** The guest's side of `protocol.ts`. Every call is synchronous, so that it takes the same instructions in each replay. */
import { execFileSync } from 'node:child_process';
import { fstatSync, globSync, openSync, readFileSync, readSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Frame, MAILBOX, PAUSE_SLOT } from '../protocol.ts';

const descriptors = new Map<string, number>();

/** Devices are opened on first use, because the bundle may load this module on the host too. */
function device(name: 'mem' | 'vport0p1' | 'vport0p2'): number {
  return descriptors.getOrInsertComputed(name, () => openSync(`/dev/${name}`, 'r+'));
}

/** The header of the mailbox. The compiler cannot turn an element into a constant, which would change the code. */
export const header = new Int32Array(2);

export function readMessage(): unknown {
  // The host's commands are dropped unless their port is open.
  device('vport0p2');
  readSync(device('mem'), header, { position: MAILBOX.address });
  const json = Buffer.alloc(header[0] as number);
  readSync(device('mem'), json, { position: MAILBOX.address + MAILBOX.headerBytes });
  return JSON.parse(json.toString());
}

/** Waits for the next command of the shell. */
export function readCommand(): string {
  const bytes: number[] = [];
  for (const byte = Buffer.alloc(1); readSync(device('vport0p2'), byte) === 1 && byte[0] !== 0x0a;)
    bytes.push(byte[0] as number);
  return JSON.parse(Buffer.from(bytes).toString()) as string;
}

export function send(frame: Frame): void {
  writeFileSync(device('vport0p1'), `${JSON.stringify(frame)}\n`);
}

/** Stops the emulator until the host lets it continue. Node cannot write to a device's memory, but BusyBox can. */
export function pause(): void {
  const resources = readFileSync(`/sys/bus/pci/devices/0000:00:0${PAUSE_SLOT}.0/resource`, 'utf8');
  execFileSync('busybox', ['devmem', resources.split(' ')[0] as string, '8', '1']);
}

/** Sends the growing files of a directory. */
export class FileSender {
  readonly #dir: string;
  readonly #files = new Map<string, { readonly fd: number; sent: number }>();

  constructor(dir: string) {
    this.#dir = dir;
  }

  sentBytes(name: string): number {
    return this.#files.get(name)?.sent ?? 0;
  }

  /** Sends the lines that were added to the files that match. `isFinal` includes a last line without its newline. */
  send(pattern: string, isFinal = false): void {
    for (const name of globSync(pattern, { cwd: this.#dir }).toSorted()) {
      const file = this.#files.getOrInsertComputed(name, () => ({
        fd: openSync(join(this.#dir, name), 'r'),
        sent: 0,
      }));
      const added = Buffer.alloc(Math.max(0, fstatSync(file.fd).size - file.sent));
      const length = readSync(file.fd, added, { position: file.sent });
      const bytes = isFinal ? length : added.lastIndexOf('\n') + 1;
      if (bytes === 0) continue;
      send({ type: 'file', name, bytes });
      writeFileSync(device('vport0p1'), added.subarray(0, bytes));
      file.sent += bytes;
    }
  }
}
