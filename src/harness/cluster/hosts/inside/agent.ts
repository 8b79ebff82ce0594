/**
 * The entry point of the agent, which runs on each host for the lifetime of a cluster. It starts, pauses and kills
 * processes and forwards connections, as instructed over the SSH connection that launched it. When that connection
 * closes, the agent stops everything that it started and exits.
 */
import { chmodSync, chownSync, mkdirSync, rmSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { handlerOf, Rpc } from '../../control/rpc.ts';
import { freePorts } from '../../testbed/ports.ts';
import { removeNode } from '../../netns/lay-network.ts';
import { tool } from '../../netns/tool.ts';
import { forward } from '../../proxy/forward.ts';
import { makeTraversable, removeTree } from '../../state/data-directory.ts';
import { readLabel, writeLabel } from '../label.ts';
import type { AgentCalls, WayDown } from './agent-calls.ts';
import { layPart, standBack } from './lay-part.ts';
import { Programs } from './programs.ts';

/** After this many ticks without a call, the connection is considered dead. sshd itself may not notice for hours. */
const SILENT_TICKS = 6;
const TICK_MS = 5_000;
const LOOPBACK = '127.0.0.1';

const folder = process.argv[2] as string;
const up = `${folder}.up`;
mkdirSync(folder, { mode: 0o700 });
/** The data directories lie outside the private directory, so that programs that run as `nobody` can reach them. */
const data = `${folder}.data`;
makeTraversable(data);
/** The invoking user's uid and gid when running under sudo. That user's sshd must be able to open the socket below. */
const user = [process.env['SUDO_UID'], process.env['SUDO_GID']].map(Number) as [number, number];
const ours = (path: string): void => {
  if (!Number.isNaN(user[0])) chownSync(path, ...user);
};
ours(folder);

const answer = handlerOf<AgentCalls>('the agent', {
  beat: () => {},
  lay: ({ own, others }) => layPart(own, others),
  clear: ({ node, own }) => (own ? removeNode(node) : standBack(node)),
  run: ({ argv, input }) => tool(argv, { input }),
  ports: ({ count }) => freePorts(LOOPBACK, count),
  listen: ({ host, port, way }) => listen(host, port, way),
  start: (args) => programs.start(args),
  hold: ({ node, paused }) => programs.hold(node, paused),
  kill: ({ node }) => programs.kill(node),
  stop: ({ node, graceMs }) => programs.stop(node, graceMs),
  empty: (args) => removeTree(args.folder),
});

const line = connect(up);
line.on('error', (error) => {
  process.stderr.write(
    `hermes: cannot connect back to the controlling machine: ${error.message}\n`,
  );
});
writeLabel(line, {});
const rpc = new Rpc(line, line, (op, args) => {
  silent = 0;
  return answer(op, args);
});
const programs = new Programs(folder, (event) => rpc.emit(event));

let silent = 0;
setInterval(() => {
  if (++silent >= SILENT_TICKS) void end();
}, TICK_MS);
void rpc.closed.then(end);
process.stdin.on('end', () => void end()).resume();
process.stdin.on('error', () => void end());

// Forwards connections from the controlling machine to the processes on this host.
const door = createServer((near) => {
  void readLabel(near).then((label) => {
    if (label === undefined) return near.destroy();
    forward(near, [{ ...(label as WayDown), noDelay: true }]);
  });
});
door.listen(join(folder, 'in'), () => {
  chmodSync(join(folder, 'in'), 0o600);
  ours(join(folder, 'in'));
});

/** Forwards connections from the processes on this host to the controlling machine. */
async function listen(host: string, port: number, way: string): Promise<number> {
  const server = createServer({ noDelay: true }, (near) => {
    forward(near, [
      () => {
        const far = connect(up);
        writeLabel(far, { way, by: near.remoteAddress });
        return far;
      },
    ]);
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port }, resolve);
  });
  return (server.address() as AddressInfo).port;
}

async function end(): Promise<void> {
  await programs.killAll();
  rmSync(folder, { recursive: true, force: true });
  removeTree(data);
  rmSync(up, { force: true });
  process.exit(0);
}
