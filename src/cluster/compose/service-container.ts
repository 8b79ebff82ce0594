/**
 * The container of one Compose service. Compose starts it once, and after that only the engine's own commands are used,
 * because `compose start` would run the jobs in `depends_on` again.
 */
import { appendFileSync, mkdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { NodeName } from '../../base/operation.ts';
import { redactLog } from '../../base/secrets.ts';
import { Container, type ContainerContext } from '../docker/container.ts';
import type { Signal } from '../driver.ts';
import { type Exit, assessExit } from '../exits/assess-exit.ts';
import type { ComposeConfig } from './compose-config.ts';
import type { Service } from './project.ts';

const RESTART_DELAY_MS = 1_000;

export class ServiceContainer extends Container {
  readonly #service: Service;
  readonly #role: 'endpoint' | 'node' | 'spared' | 'job';
  readonly #mayRunWorkload: boolean;
  #completed = false;
  #wasKilled = false;
  #restartTimer: NodeJS.Timeout | undefined;

  constructor(
    context: ContainerContext,
    node: NodeName,
    name: string,
    { project, layout, companion }: ComposeConfig,
  ) {
    super(context, node, name);
    this.#service = project.services[node] as Service;
    this.#mayRunWorkload = companion !== undefined;
    if (layout.jobs.includes(node)) this.#role = 'job';
    else if (layout.endpoints.some((each) => each.name === node)) this.#role = 'endpoint';
    else this.#role = layout.spared.includes(node) ? 'spared' : 'node';
  }

  async start(): Promise<void> {
    if (this.#completed) return;
    clearTimeout(this.#restartTimer);
    const { promise: started } = this.started;
    await this.context.engine.step(`start ${this.node}`, ['start', this.name]);
    if (this.state === 'down') await started;
  }

  override signal(signal: Signal): Promise<boolean> {
    if (signal !== 'pause' && signal !== 'resume') {
      clearTimeout(this.#restartTimer);
      this.#wasKilled ||= this.state !== 'down';
    }
    return super.signal(signal);
  }

  /** Stops following the container, which the removal of the project kills together with all others. */
  abandon(): void {
    clearTimeout(this.#restartTimer);
    this.#completed = true;
  }

  protected follow(since: string): Promise<unknown> {
    const { engine, logDir } = this.context;
    mkdirSync(logDir, { recursive: true });
    appendFileSync(this.logFile, '');
    const client = engine.spawn(['logs', '--follow', '--since', since, this.name]);
    for (const input of [client.stdout, client.stderr] as Readable[])
      createInterface({ input }).on('line', (line) => {
        if (!this.#completed) appendFileSync(this.logFile, `${redactLog(line)}\n`);
      });
    return new Promise((resolve) => client.once('close', resolve));
  }

  protected override onExit(exit: Exit): void {
    if (this.#completed) return;
    const { node, code } = exit;
    const role = this.#role;
    const restarts = this.#restartsAfter(code);
    // A workload may run in a service, and complete after a fault has restarted it.
    const mayComplete = role !== 'endpoint' && (!this.#wasKilled || this.#mayRunWorkload);
    this.#completed = code === 0 && mayComplete && !restarts;
    const isExpected = role !== 'node' || (this.#mayRunWorkload && !this.#wasKilled);
    if (this.#completed && isExpected) return;
    const event = assessExit(
      { ...exit, isPid1: this.#service['init'] !== true },
      {
        restart: restarts && 'and was restarted, as its restart policy requires',
        completion:
          this.#completed && `for good, so faults have no effect; exclude it with --spare ${node}`,
        spared: role === 'spared' && 'although it is spared',
      },
    );
    this.context.emit(event);
    if (restarts && event.type === 'excused-exit')
      this.#restartTimer = setTimeout(() => void this.start().catch(() => {}), RESTART_DELAY_MS);
  }

  #restartsAfter(code: number | null): boolean {
    const { restart, deploy } = this.#service;
    const policy = deploy?.restart_policy?.condition ?? (deploy?.restart_policy ? 'any' : restart);
    if (policy?.startsWith('on-failure') === true) return code !== 0;
    return policy === 'always' || policy === 'unless-stopped' || policy === 'any';
  }
}
