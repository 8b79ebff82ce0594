/**
 * The entry point of the agent, which runs on each host for the lifetime of a cluster. It starts, pauses and kills
 * processes and forwards connections, as instructed over the SSH connection that launched it. When that connection
 * closes, the agent stops everything that it started and exits.
 */
import { chmodSync, chownSync, mkdirSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { createObjectHandler, Rpc } from '../../control/rpc.ts';
import type { IptablesName } from '../../netns/site.ts';
import { forward } from '../../proxy/forward.ts';
import { isOwnDirectory, makeTraversable, removeTree } from '../../state/data-directory.ts';
import { killGroups } from '../../watchdog.ts';
import { type InboundLabel, readLabel, writeLabel } from '../label.ts';
import { HostMachine } from './host-machine.ts';

/** After this many ticks without a call, the agent considers the SSH connection dead. sshd may not notice for hours. */
const SILENT_TICKS = 6;
const TICK_MS = 5_000;

const [directory, keptData, iptables] = process.argv.slice(2) as [string, string, IptablesName?];
const upstreamSocket = `${directory}.up`;
mkdirSync(directory, { mode: 0o700 });
/** The data directories lie outside the private directory, so that programs that run as `nobody` can reach them. */
const data = keptData || `${directory}.data`;
if (!keptData || !isOwnDirectory(data)) makeTraversable(data);
/**
 * The invoking user's uid and gid when running under sudo. That user's sshd must be able to open the agent's socket.
 */
const user = [process.env['SUDO_UID'], process.env['SUDO_GID']].map(Number) as [number, number];
const chownToUser = (path: string): void => {
  if (!Number.isNaN(user[0])) chownSync(path, ...user);
};
chownToUser(directory);

const options = { dataRoot: data, logDir: directory, iptables };
const machine = new HostMachine(options, upstreamSocket, (event) => rpc.emit(event));
const handle = createObjectHandler(machine);

const connection = connect(upstreamSocket);
connection.on('error', (error) => {
  process.stderr.write(
    `hermes: cannot connect back to the controlling machine: ${error.message}\n`,
  );
});
writeLabel(connection, {});
const rpc: Rpc = new Rpc(connection, connection, (op, args) => {
  silentTicks = 0;
  return handle(op, args);
});

let silentTicks = 0;
setInterval(() => {
  if (++silentTicks >= SILENT_TICKS) void shutDown();
}, TICK_MS);
void rpc.closed.then(shutDown);
process.stdin.on('end', () => void shutDown()).resume();
process.stdin.on('error', () => void shutDown());

// Forwards connections from the controlling machine to the processes on this host.
const inboundServer = createServer((incoming) => {
  void readLabel(incoming).then((label) => {
    if (label === undefined) return incoming.destroy();
    forward(incoming, [{ ...(label as InboundLabel), noDelay: true }]);
  });
});
inboundServer.listen(join(directory, 'in'), () => {
  chmodSync(join(directory, 'in'), 0o600);
  chownToUser(join(directory, 'in'));
});

async function shutDown(): Promise<void> {
  await machine.destroy();
  await killGroups();
  rmSync(directory, { recursive: true, force: true });
  if (!keptData) removeTree(data);
  rmSync(upstreamSocket, { force: true });
  process.exit(0);
}
