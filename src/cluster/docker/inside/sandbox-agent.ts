/**
 * The entry point of the process at the other end of a `SandboxChannel`. It takes RPC calls on stdin and exits when stdin
 * closes. Its argument is its generation, which increases whenever the channel is reopened.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createHandler, Rpc } from '../../control/rpc.ts';
import { awaitWrite } from '../../local/await-write.ts';
import { runTool } from '../../netns/tool.ts';

export interface SandboxCalls {
  /** Kills the earlier agents of the channel, with the commands that they are running. */
  ready: { args: Record<never, never>; result: void };
  run: { args: { argv: readonly string[]; input: string }; result: string };
  awaitWrite: { args: { directory: string }; result: boolean };
}

const [, entry, generation] = process.argv;

/** The engine makes each agent the leader of a process group, which includes its commands. */
function killAgent(pid: number): void {
  process.kill(-pid, 'SIGKILL');
}

/** An agent whose channel has timed out may still hold a request, which would otherwise inject a fault after its healing. */
function killPredecessors(): void {
  for (const pid of readdirSync('/proc').map(Number).filter(Number.isInteger))
    try {
      const [, script, other] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
      if (script === entry && Number(other) < Number(generation)) killAgent(pid);
    } catch {
      // The process has exited, or it is the agent of another user's channel.
    }
}

const handler = createHandler<SandboxCalls>('the sandbox', {
  ready: killPredecessors,
  run: ({ argv, input }) => runTool(argv, { input }),
  awaitWrite: ({ directory }) => awaitWrite(directory),
});
void new Rpc(process.stdin, process.stdout, handler).closed.then(() => killAgent(process.pid));
