/**
 * Runs the `LocalDriver` in the supervisor or, if it creates networks or mounts, in a child of `unshare`. When that
 * exits, the kernel kills the child and removes everything that it created.
 */
import { extname, join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import type { NodeName } from '../../base/operation.ts';
import { exportSecrets, followCredentials } from '../../base/secrets.ts';
import { createRemote, Rpc } from '../control/rpc.ts';
import type { Command, Driver, DriverConfig, DriverEvent, Emit, MemberSpec } from '../driver.ts';
import { currentPrivilege, unshareCommand } from '../netns/unshare.ts';
import { observeChild } from '../observe-child.ts';
import { createProxy } from '../proxy/create-proxy.ts';
import { forward } from '../proxy/forward.ts';
import { FILES } from '../state/state-directory.ts';
import { spawnGroup } from '../watchdog.ts';
import { awaitWrite } from './await-write.ts';
import { DataLinks } from './data-links.ts';
import { LocalDriver, type LocalOptions } from './local-driver.ts';

/** How long the child may take to exit gracefully. */
const GRACE_MS = 1_000;

/** A remote stub appears to have every member, so it must be told which ones a local driver lacks. */
const ABSENT: Record<Exclude<keyof Driver, keyof LocalDriver | 'forward'>, undefined> = {
  execInside: undefined,
  spawn: undefined,
  companion: undefined,
  awaitWrite: undefined,
  fetchData: undefined,
  discardData: undefined,
  replace: undefined,
  awaitReplacement: undefined,
  awaitReadiness: undefined,
  describeSurroundings: undefined,
};

export default async function createDriver(
  config: DriverConfig<LocalOptions>,
  emit: Emit,
): Promise<Driver> {
  const { dir, logDir, links, frames, disks, options } = config;
  const ownNetwork = options.iptables !== undefined;
  if (!ownNetwork && disks !== 'mounted')
    return new LocalDriver(config, emit, await createProxy(config));
  const entry = fileURLToPath(new URL(`./main${extname(import.meta.url)}`, import.meta.url));
  // Every user can read a command line, so it holds only the fields that have no secrets.
  const argv = [
    process.execPath,
    entry,
    JSON.stringify({ dir, logDir, links, frames, disks, options }),
  ];
  const command = unshareCommand(options.privilege ?? currentPrivilege(), argv, ownNetwork);
  const child = spawnGroup(command, { stdio: ['pipe', 'pipe', 'inherit'] });
  const rpc = new Rpc(child.stdout as Readable, child.stdin as Writable);
  rpc.onEvent = (event) => emit(event as DriverEvent);
  const { ended, end } = observeChild(child);
  void ended.then((status) =>
    emit({ type: 'lost', reason: `the process that owns the namespaces exited (${status})` }),
  );
  const clientPorts = new Set<number | undefined>();
  const remote = createRemote<LocalDriver>(() => rpc);
  const forwardBySocket: Driver['forward'] = (client, node, port) => {
    // A member's own socket saves a hop.
    const direct = clientPorts.has(port) ? [{ path: FILES.socket(dir, node) }] : [];
    forward(client, [...direct, { path: FILES.forward(dir, node, port) }]);
  };
  const dataLinks = new DataLinks(join(dir, 'data'), child.pid);
  let linked: Promise<void> | undefined;
  return createRemote<LocalDriver>(() => rpc, {
    ...ABSENT,
    ...(disks === 'mounted' && {
      async start(node: NodeName, program: Command) {
        await (linked ??= dataLinks.create(remote.bindMount));
        await remote.start(node, program);
      },
      awaitWrite: (node: NodeName) => awaitWrite(dataLinks.getBackingDirectory(node)),
    }),
    forward: ownNetwork ? forwardBySocket : undefined,
    async create(members: readonly MemberSpec[]) {
      await remote.importSecrets(exportSecrets());
      followCredentials((form) => void remote.addCredential(form).catch(() => {}));
      for (const { ports } of members) clientPorts.add(ports[0]);
      for (const { node } of members) dataLinks.add(node);
      return remote.create(members);
    },
    async destroy() {
      await remote.destroy().catch(() => {});
      rpc.close();
      await end(GRACE_MS);
      return [];
    },
  }) as Driver;
}
