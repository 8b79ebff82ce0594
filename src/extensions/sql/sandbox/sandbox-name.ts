/**
 * The name of a sandbox identifies the process that created it, so that a later run can prove that it was abandoned. A
 * missing lock would not prove that, because a live run loses its locks to a restart, a failover or a pooler.
 */
import { createHash, randomBytes } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';

/** Matches the names of a sandbox's objects. The group is the name of the sandbox, whose short form does not identify its creator. */
export const SANDBOX_OBJECT = /^(hermes_sql_(?:[\da-f]{12}|[\da-f]{21}))(?:_shadow|_\d+)?$/;
const PREFIX = `hermes_sql_${createHash('sha256').update(identifyPidNamespace()).digest('hex').slice(0, 9)}`;

/** The name has 32 characters, which is MySQL's limit for a user. */
export function createSandboxName(pid: number = process.pid): string {
  return `${PREFIX}${pid.toString(16).padStart(6, '0').slice(-6)}${randomBytes(3).toString('hex')}`;
}

export function findCreatorState(name: string): 'running' | 'exited' | 'unknown' {
  const [, pid] = new RegExp(`^${PREFIX}(.{6}).{6}$`).exec(name) ?? [];
  if (pid === undefined) return 'unknown';
  try {
    process.kill(Number.parseInt(pid, 16), 0);
    return 'running';
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ESRCH' ? 'exited' : 'running';
  }
}

function identifyPidNamespace(): string | Buffer {
  try {
    return (
      readFileSync('/proc/sys/kernel/random/boot_id', 'utf8') + readlinkSync('/proc/self/ns/pid')
    );
  } catch {
    // Host names are not unique, so outside Linux no other process may interpret the process id.
    return randomBytes(16);
  }
}
