/** A host's part of a cluster. It streams the logs to the controlling machine, and stands in for the other hosts. */
import { once } from 'node:events';
import { chmodSync, openSync, readSync, rmSync } from 'node:fs';
import { open as openFile, readdir } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { delimiter, join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import type { NodeName } from '../../../base/operation.ts';
import { waitUntil } from '../../../base/timers.ts';
import type { Command, DriverEvent } from '../../driver.ts';
import { Machine, type MachineOptions } from '../../local/machine.ts';
import { NETNS } from '../../netns/addresses.ts';
import { runBatch } from '../../netns/create-network.ts';
import { isOpenedBy } from '../../local/socket-owner.ts';
import { forward } from '../../proxy/forward.ts';
import { removeTree } from '../../state/data-directory.ts';
import { writeLabel } from '../label.ts';

export type AgentEvent =
  | DriverEvent
  | { readonly type: 'log'; readonly node: NodeName; readonly text: string };

const POLL_INTERVAL_MS = 50;
const NOBODY = 65_534;
/** The maximum number of log bytes in one message. */
const MAX_CHUNK_BYTES = 256 * 1024;

export class HostMachine extends Machine {
  readonly #upstream: string;
  readonly #send: (event: AgentEvent) => void;
  readonly #logs = new Map<NodeName, { readonly file: number; readonly decoder: StringDecoder }>();
  readonly #chunk = Buffer.alloc(MAX_CHUNK_BYTES);

  /** @param upstream The Unix socket that leads to the controlling machine. */
  constructor(options: MachineOptions, upstream: string, send: (event: AgentEvent) => void) {
    super(options, (event) => {
      // A member's last output must arrive before the news of its exit.
      if (event.type === 'state' && event.state === 'down') while (this.#sendChunk(event.node));
      send(event);
    });
    this.#upstream = upstream;
    this.#send = send;
    setInterval(
      () => this.#logs.forEach((_, node) => this.#sendChunk(node)),
      POLL_INTERVAL_MS,
    ).unref();
  }

  /** Tells the agent that the connection is still alive. */
  beat(): void {}

  /** Appends this host's PATH to the one in the command's environment. */
  override start(node: NodeName, program: Command): Promise<void> {
    const open = (): number => openSync(this.process(node).logFile, 'a+');
    this.#logs.getOrInsertComputed(node, () => ({ file: open(), decoder: new StringDecoder() }));
    const requested = program.env?.['PATH'];
    if (requested === undefined) return super.start(node, program);
    const PATH = [requested, process.env['PATH']].join(delimiter);
    return super.start(node, { ...program, env: { ...program.env, PATH } });
  }

  /** Waits for the exit of an earlier agent, whose nodes may still be writing to the data. */
  async lockData(): Promise<void> {
    const path = join(this.options.dataRoot, 'agent.sock');
    const isFree = (): Promise<boolean> => {
      const probe = connect(path);
      return once(probe, 'connect').then(
        () => !probe.destroy(),
        () => true,
      );
    };
    await waitUntil(isFree, { intervalMs: POLL_INTERVAL_MS });
    rmSync(path, { force: true });
    await once(createServer((probe) => probe.destroy()).listen(path), 'listening');
    chmodSync(path, 0o600);
  }

  removeData(): void {
    removeTree(this.options.dataRoot);
  }

  /** Lists one of a member's directories. Symbolic links are omitted, because they could lead to another user's files. */
  async listData(node: NodeName, path: string): Promise<Record<'directories' | 'files', string[]>> {
    const entries = await readdir(join(this.dataDir(node), path), { withFileTypes: true });
    return {
      directories: entries.filter((entry) => entry.isDirectory()).map(({ name }) => name),
      files: entries.filter((entry) => entry.isFile()).map(({ name }) => name),
    };
  }

  /** Returns a chunk of a member's file in base64, which is empty at the end of the file. */
  async readData(node: NodeName, name: string, position: number): Promise<string> {
    const file = await openFile(join(this.dataDir(node), name));
    const buffer = Buffer.alloc(MAX_CHUNK_BYTES);
    const { bytesRead } = await file.read({ buffer, position }).finally(() => file.close());
    return buffer.toString('base64', 0, bytesRead);
  }

  /** Gives the bridge the addresses of a member on another host, or takes them away, so that `listen` can use them. */
  async represent(node: NodeName, change: 'add' | 'del'): Promise<void> {
    if (this.options.iptables !== undefined)
      await runBatch(
        NETNS.addresses(node).map((address) => `addr ${change} ${address}/24 dev br0`),
      );
  }

  /**
   * Forwards connections to a port (0 picks a free one) to the controlling machine, labelled with `way`. If it
   * `isPrivate`, only the users as which the nodes run may connect.
   */
  async listen(host: string, port: number, way: string, isPrivate: boolean): Promise<number> {
    const dial = (by: string | undefined): Socket => {
      const outgoing = connect(this.#upstream);
      writeLabel(outgoing, { way, by });
      return outgoing;
    };
    const users = [process.getuid?.() || NOBODY];
    // No other user can reach the nodes' network namespaces.
    const isOpen = !isPrivate || this.options.iptables !== undefined;
    const server = createServer({ noDelay: true, allowHalfOpen: true }, async (incoming) => {
      incoming.on('error', () => {});
      const isAllowed = isOpen || (await isOpenedBy(incoming, users));
      forward(incoming, isAllowed ? [() => dial(incoming.remoteAddress)] : []);
    });
    await once(server.listen({ host, port }), 'listening');
    return (server.address() as AddressInfo).port;
  }

  /** Sends the next chunk of a log. Returns false if there was nothing to send. */
  #sendChunk(node: NodeName): boolean {
    const log = this.#logs.get(node);
    const length = log === undefined ? 0 : readSync(log.file, this.#chunk);
    if (log === undefined || length === 0) return false;
    this.#send({ type: 'log', node, text: log.decoder.write(this.#chunk.subarray(0, length)) });
    return true;
  }
}
