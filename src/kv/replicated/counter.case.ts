/** Runs a replicated counter on real processes. Run as a program, this file is one of its replicas. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../cluster/ports.ts';
import { type ServeOptions, type Served, serve } from './serve.ts';
import type { StateMachine } from './state-machine.ts';

type Protocol = NonNullable<ServeOptions['protocol']>;

export class Counter implements StateMachine<number, number, null, number> {
  value = 0;
  /** The number of snapshots that this instance has restored. */
  restores = 0;

  apply(delta: number): number {
    if (delta < 0) throw new Error('the delta is negative');
    return (this.value += delta);
  }

  query(): number {
    return this.value;
  }

  snapshot(): unknown {
    return this.value;
  }

  restore(state: unknown): void {
    this.value = state as number;
    this.restores++;
  }
}

type ReplicaReport = ReturnType<Served['status']> & Pick<Counter, 'value' | 'restores'>;

export interface CounterCluster extends AsyncDisposable {
  /** The client addresses. Replicas are identified by their index in this list. */
  readonly addresses: readonly string[];
  start(index: number): Promise<void>;
  kill(index: number): Promise<void>;
  signal(index: number, signal: NodeJS.Signals): void;
  report(index: number): Promise<ReplicaReport>;
}

export async function startCounters(protocol: Protocol): Promise<CounterCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'hermes-counter-'));
  const all = (await freePorts('127.0.0.1', 6)).map((port) => `127.0.0.1:${port}`);
  const addresses = all.slice(0, 3);
  const replicas = Object.fromEntries(all.slice(3).map((address, i) => [i + 1, address]));
  const children = new Map<number, ChildProcess>();
  const start = async (index: number, begin = false): Promise<void> => {
    const data = join(directory, String(index));
    const options = { id: index + 1, replicas, listen: addresses[index], data, begin, protocol };
    const child = fork(import.meta.filename, [JSON.stringify(options)], { execArgv: [] });
    children.set(index, child);
    await once(child, 'message');
  };
  const kill = async (index: number): Promise<void> => {
    const child = children.get(index);
    children.delete(index);
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
  };
  await Promise.all(addresses.map((_, index) => start(index, true)));
  return {
    addresses,
    start,
    kill,
    signal: (index, signal) => void children.get(index)?.kill(signal),
    async report(index) {
      const child = children.get(index) as ChildProcess;
      child.send('report');
      return (await once(child, 'message'))[0] as ReplicaReport;
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([...children.keys()].map(kill));
      rmSync(directory, { recursive: true });
    },
  };
}

if (process.argv[1] === import.meta.filename) {
  const machine = new Counter();
  const options = JSON.parse(process.argv[2] as string) as Omit<ServeOptions, 'machine'>;
  const replica = await serve({ ...options, machine });
  process.on('message', () =>
    process.send?.({ ...replica.status(), value: machine.value, restores: machine.restores }),
  );
  process.on('disconnect', () => process.exit());
  process.send?.('ready');
}
