/** Reads and writes the memory of a process through /proc. */
import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';

export interface ProcessMemory {
  /** The address and size of the vDSO. */
  readonly vdso: { readonly address: number; readonly size: number };
  /** Reads up to `length` bytes, stopping at the end of the mapping. */
  read(address: number, length: number): Buffer;
  /** A write to a read-only page, such as the vDSO, gives the process a private copy of that page. */
  write(address: number, bytes: Buffer): void;
}

/** Calls `use` with a process's memory. Returns undefined if the process has no vDSO, exits or calls exec. */
export function withMemory<T>(pid: number, use: (memory: ProcessMemory) => T): T | undefined {
  return unlessExited(() => {
    const vdso = findVdso(pid);
    if (vdso === undefined) return undefined;
    // The descriptor refers to one address space, so it can never write to a program that is executed later.
    const fd = openSync(`/proc/${pid}/mem`, 'r+');
    try {
      // After an exec, the map describes another address space than the descriptor, which a vfork parent keeps alive.
      if (findVdso(pid)?.address !== vdso.address) return undefined;
      return use({
        vdso,
        read(position, length) {
          const bytes = Buffer.alloc(length);
          return bytes.subarray(0, requireProgress(readSync(fd, bytes, 0, length, position)));
        },
        write: (position, bytes) =>
          void requireProgress(writeSync(fd, bytes, 0, bytes.length, position)),
      });
    } finally {
      closeSync(fd);
    }
  });
}

function findVdso(pid: number): ProcessMemory['vdso'] | undefined {
  const maps = readFileSync(`/proc/${pid}/maps`, 'latin1');
  const [, start, end] = /^(\w+)-(\w+) \S+ \S+ \S+ 0 +\[vdso\]$/m.exec(maps) ?? [];
  if (start === undefined || end === undefined) return undefined;
  const address = parseInt(start, 16);
  return { address, size: parseInt(end, 16) - address };
}

/** The kernel transfers no bytes once the address space is gone. */
function requireProgress(bytes: number): number {
  if (bytes === 0) throw Object.assign(new Error('the process has exited'), { code: 'ESRCH' });
  return bytes;
}

/** Returns the result of `action`, or undefined if it fails because its process or thread no longer exists. */
export function unlessExited<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ESRCH') return undefined;
    throw error;
  }
}
