/** Determines whether this machine allows hermes to set the clocks of the processes that it starts. */
import { existsSync, readFileSync } from 'node:fs';
import { withMemory } from './process-memory.ts';
import { planLayout } from './vdso-layout.ts';

const PTRACE_SCOPE = '/proc/sys/kernel/yama/ptrace_scope';
const CAP_SYS_PTRACE = 19n;

/** Returns true, or the reason why clock faults are not supported. */
export function clockSupport(): true | string {
  if (process.platform !== 'linux' || process.arch !== 'x64')
    return `clock faults need Linux on x86-64, and this machine is ${process.platform} on ${process.arch}`;
  try {
    return checkPtrace() ?? checkVdso() ?? true;
  } catch (error) {
    return `clock faults need to modify the vDSO of a process: ${(error as Error).message}`;
  }
}

function checkPtrace(): string | undefined {
  // Scope 1 allows access to descendants, which the nodes are.
  const scope = existsSync(PTRACE_SCOPE) ? Number(readFileSync(PTRACE_SCOPE, 'utf8')) : 0;
  const effective = /^CapEff:\s*(\w+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
  const capable = ((BigInt(`0x${effective}`) >> CAP_SYS_PTRACE) & 1n) === 1n;
  if (scope > (capable ? 2 : 1))
    return `clock faults need ptrace access to the nodes, which kernel.yama.ptrace_scope=${scope} denies`;
  if (process.getuid?.() === 0 && !capable)
    return 'clock faults need CAP_SYS_PTRACE when hermes runs as root, because servers run as the user nobody';
  return undefined;
}

/** A kernel may forbid writes to read-only pages, so this rewrites one byte of padding with the value that it has. */
function checkVdso(): string | undefined {
  const found = withMemory(process.pid, (memory) => {
    const { address, size } = memory.vdso;
    const padding = address + planLayout(memory.read(address, size)).code;
    memory.write(padding, memory.read(padding, 1));
    return true;
  });
  return found ? undefined : 'clock faults need a vDSO, which this kernel does not provide';
}
