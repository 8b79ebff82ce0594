/** Starts a disk agent and sends requests to it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Rpc, RpcClosed } from '../control/rpc.ts';
import { observeChild } from '../observe-child.ts';
import type { AgentCalls } from './agent.ts';
import type { DiskMode, NodeDisk } from './node-disk.ts';

export const AGENT_ENTRY = fileURLToPath(
  new URL(`./main${extname(import.meta.url)}`, import.meta.url),
);

/**
 * Called if an agent exits while its disk is open. The node's data is then gone, so the cluster must stop before the
 * loss is blamed on the system.
 */
export type OnLost = (reason: string) => void;

const EXIT_TIMEOUT_MS = 10_000;

/** Starts an agent in the caller's mount namespace, which must be private if `mode` is `mounted`. */
export function openLocalDisk(
  directories: readonly string[],
  mode: DiskMode,
  onLost?: OnLost,
): Promise<NodeDisk> {
  const entry = process.env['HERMES_DISK_AGENT'] || AGENT_ENTRY;
  return connectDisk(spawn(process.execPath, [entry, mode, ...directories]), onLost);
}

/** Connects to a process that runs an agent with piped stdio, and waits until it is ready. */
export async function connectDisk(child: ChildProcess, onLost?: OnLost): Promise<NodeDisk> {
  const { stdin, stdout } = child;
  if (stdin === null || stdout === null) throw new Error('the disk agent needs piped stdio');
  const agent = observeChild(child);
  const rpc = new Rpc<AgentCalls>(stdout, stdin);
  const exited = agent.ended.then((status = 'an error') => {
    const output = agent.output().trim();
    return `the disk process exited with ${status.replace('exit', 'status')}${output && `: ${output}`}`;
  });
  let closing = false;
  const close = (): Promise<void> => {
    closing = true;
    rpc.close();
    return agent.end(EXIT_TIMEOUT_MS);
  };
  const explain = async (error: unknown): Promise<never> => {
    throw error instanceof RpcClosed ? new Error(await exited) : error;
  };

  try {
    await rpc.call('ready', {}).catch(explain);
  } catch (error) {
    await close();
    throw error;
  }
  void exited.then((reason) => closing || onLost?.(reason));
  return { request: (request) => rpc.call('request', request).catch(explain), close };
}
