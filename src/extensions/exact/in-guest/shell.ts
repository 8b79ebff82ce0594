/**
 * The guest's side of `--shell-at`. It never returns to the event loop, so the clients and the faults stay where they
 * are. The guest is paused between commands, so the nodes' time advances only while one runs.
 */
import { spawnSync, type SpawnSyncOptions } from 'node:child_process';
import { closeSync, openSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunDirectory } from '../../../history/store.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import { pause, readCommand, send } from './devices.ts';

const TIMEOUT_MS = 20_000;
/** Runs `$1`, and then saves the directory and the exported variables for the next command. */
const SCRIPT = `. /run/shell; trap '{ export -p; echo "cd \\"$PWD\\""; } >/run/shell; printf %s "$PWD" >&3' EXIT; eval "$1"`;

export function runShell(
  directory: RunDirectory,
  nodes: readonly NodeInfo[],
  driverPid: number,
): never {
  const rows = nodes.map(({ name, dataDir, listen }) => {
    symlinkSync(dataDir, join(directory.dir, name));
    return `${name}  ${listen.host}:${listen.port}  data in ${name}/, log in nodes/${name}.log\n`;
  });
  const inCluster = ['--target', `${driverPid}`, '--mount', '--net', '--pid'];
  writeFileSync(`/proc/${driverPid}/root/run/shell`, `cd ${directory.dir}\n`);
  let text = rows.join('');
  let prompt = directory.dir;
  for (;;) {
    send({ type: 'output', text, prompt });
    pause();
    const output = openSync('/run/output', 'w');
    const {
      output: pipes,
      error,
      pid,
    } = spawnSync('nsenter', [...inCluster, 'sh', '-c', SCRIPT, 'sh', readCommand()], {
      stdio: ['ignore', output, output, 'pipe'],
      timeout: TIMEOUT_MS,
      detached: true,
    } as SpawnSyncOptions);
    // Only nsenter has received the signal.
    if (error !== undefined) spawnSync('busybox', ['kill', '-KILL', `-${pid}`]);
    closeSync(output);
    text = `${readFileSync('/run/output', 'utf8')}${error ? `\nThe command was stopped after ${TIMEOUT_MS / 1000} s.\n` : ''}`;
    prompt = pipes[3]?.toString() || prompt;
  }
}
