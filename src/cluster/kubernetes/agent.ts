/** The connection to one agent (`agent-script.ts`), over `kubectl attach`. */
import { createInterface } from 'node:readline';
import { LEASE_SECONDS } from '../docker/image/agent-script.ts';
import type { Kubectl, Stream } from './kubectl.ts';

type Call = 'version' | 'yama' | 'user' | 'self' | 'run' | 'pause' | 'resume' | 'kill';

const HEARTBEAT_MS = 5_000;

export class Agent {
  /** When the stream ends, the agent's faults are healed, or expire with its lease. */
  readonly stream: Stream;
  failure: Error | undefined;
  readonly #pending: PromiseWithResolvers<string>[] = [];

  constructor(kubectl: Kubectl, pod: string, container: string) {
    this.stream = kubectl.stream(`reach the agent in ${pod}`, `attach -iq ${pod} -c ${container}`);
    const heartbeat = setInterval(() => void this.call('version').catch(() => {}), HEARTBEAT_MS);
    const lease = setTimeout(() => this.stream.child.kill('SIGKILL'), LEASE_SECONDS * 1000);
    createInterface({ input: this.stream.child.stdout }).on('line', (line) => {
      lease.refresh();
      const text = Buffer.from(line.split(' ')[1] ?? '', 'hex').toString();
      if (line.startsWith('ok')) this.#pending.shift()?.resolve(text);
      else this.#pending.shift()?.reject(new Error(text.trim()));
    });
    void this.stream.ended.then((error) => {
      for (const timer of [heartbeat, lease]) clearTimeout(timer);
      this.failure = error;
      for (const { reject } of this.#pending) reject(error);
    });
  }

  call(...words: readonly [Call, ...string[]]): Promise<string> {
    if (this.failure !== undefined) return Promise.reject(this.failure);
    const response = Promise.withResolvers<string>();
    this.#pending.push(response);
    const encoded = words.map((word) => Buffer.from(word).toString('hex'));
    this.stream.child.stdin.write(`${encoded.join()}\n`);
    return response.promise;
  }
}
