/**
 * A testbed that runs in its own namespaces, as a child of `unshare` that is controlled over a pipe. When `unshare`
 * exits, the kernel kills the child and everything that it started.
 */
import type { ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { NodeName } from '../../../base/operation.ts';
import { remote, Rpc } from '../control/rpc.ts';
import { ownPrivilege, type Privilege, unshareCommand } from '../netns/unshare.ts';
import { FILES } from '../state/state-folder.ts';
import type { Exit } from './node-handle.ts';
import { type OnGroup, spawnGroup } from './spawn-group.ts';
import type { Place, Testbed, TestbedConfig, TestbedEvent } from './testbed.ts';

/** How long the child may take to exit gracefully. */
const GRACE_MS = 1_000;

export class RemoteTestbed implements Testbed {
  onExit: (exit: Exit) => void = () => {};
  onRestart: (node: NodeName) => void = () => {};
  /** Called when the testbed exits unexpectedly. */
  onLost: (why: string) => void = () => {};
  readonly #order = remote<Testbed>(() => this.#rpc);
  readonly add = this.#order('add');
  readonly remove = this.#order('remove');
  readonly start = this.#order('start');
  readonly restart = this.#order('restart');
  readonly end = this.#order('end');
  readonly nodes = this.#order('nodes');
  readonly pause = this.#order('pause');
  readonly resume = this.#order('resume');
  readonly kill = this.#order('kill');
  readonly injectLinkFault = this.#order('injectLinkFault');
  readonly healLinkFault = this.#order('healLinkFault');
  readonly reset = this.#order('reset');
  readonly #config: TestbedConfig;
  readonly #child: ChildProcess;
  readonly #rpc: Rpc;
  readonly #gone: Promise<void>;
  #stopped: Promise<readonly string[]> | undefined;

  constructor(config: TestbedConfig, privilege: Privilege = ownPrivilege(), onGroup: OnGroup) {
    this.#config = config;
    const entry = fileURLToPath(new URL(`./main${extname(import.meta.url)}`, import.meta.url));
    const command = unshareCommand(privilege, [process.execPath, entry]);
    const log = openSync(FILES.holderLog(config.dir), 'a');
    const child = spawnGroup(command, { stdio: ['pipe', 'pipe', log] }, onGroup);
    closeSync(log);
    this.#child = child;
    const { stdin, stdout } = child;
    this.#rpc = new Rpc(stdout as NonNullable<typeof stdout>, stdin as NonNullable<typeof stdin>);
    this.#rpc.onEvent = (event) => this.#hear(event as TestbedEvent);
    this.#gone = new Promise((resolve) => {
      child.once('error', () => resolve());
      child.once('exit', (code, signal) => {
        resolve();
        if (this.#stopped === undefined)
          this.onLost(`the process that owns the namespaces exited (${signal ?? `code ${code}`})`);
      });
    });
  }

  async prepare(): Promise<readonly Place[]> {
    return (await this.#rpc.call('prepare', this.#config)) as readonly Place[];
  }

  stop(): Promise<readonly string[]> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  #hear(event: TestbedEvent): void {
    if ('exit' in event) this.onExit(event.exit);
    else this.onRestart(event.restarted);
  }

  async #stop(): Promise<readonly string[]> {
    const left = await this.#rpc.call('stop', []).then(
      (result) => result as readonly string[],
      () => [],
    );
    this.#rpc.close();
    await Promise.race([this.#gone, new Promise((resolve) => setTimeout(resolve, GRACE_MS))]);
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      this.#child.kill('SIGKILL');
      await this.#gone;
    }
    return left;
  }
}
