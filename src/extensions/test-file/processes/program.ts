/** Builds the command and the environment of a test's process. */
import { execFile } from 'node:child_process';
import { dirname, join } from 'node:path';
import type { System } from '../../../cluster/system.ts';
import { promisify } from 'node:util';
import { MARKER_VARIABLE } from '../../../cluster/local/process-tree.ts';
import { withoutRoot } from '../../../cluster/target/node-commands.ts';
import type { NodeInfo } from '../../../cluster/target/node-info.ts';
import type { Program } from '../../../cluster/target/program.ts';
import type { Instance } from './instances.ts';

/** Without the trap, the shell would exit on a signal before its command has shut down. */
const PROLOGUE = 'trap exit TERM INT; cd "$1" || exit; shift;';

export function createProgram(
  all: readonly Instance[],
  node: NodeInfo,
  directory: string,
): Program {
  const { command, env = {} } = all.find(({ name }) => name === node.name) as Instance;
  // A server such as PostgreSQL refuses to run as root, so another user must be able to reach the data directory.
  const provided = listVariables(all, withoutRoot(node));
  const expand = (value: unknown): string =>
    String(value).replaceAll(
      /\$(?:([A-Z\d_]+)|\{([A-Z\d_]+)\})/g,
      (text, bare?: string, braced?: string) => provided[bare ?? braced ?? ''] ?? text,
    );
  const own = Object.entries(env).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, expand(value)] as const],
  );
  return {
    command: '/bin/sh',
    args: ['-c', `${PROLOGUE} ${command}`, node.name, directory],
    env: { ...provided, ...Object.fromEntries(own), [MARKER_VARIABLE]: getMarker(node) },
  };
}

export function getMarker({ run, sharedWith = run, name }: NodeInfo): string {
  return `${sharedWith}/${name}`;
}

/** Returns a function that runs a command with the directory and the environment of a process. */
export function createExec(
  { instances, directory }: { readonly instances: readonly Instance[]; readonly directory: string },
  { infos: [first] = [] }: System,
): NonNullable<System['exec']> {
  return async (name, [command = '', ...args]) => {
    const node = first as NodeInfo;
    const port = node.places?.find((place) => place.name === name)?.ports['client'] ?? 0;
    const dataDir = join(dirname(node.dataDir), name);
    const { env } = createProgram(instances, { ...node, name, port, dataDir }, directory);
    const options = { cwd: directory, env: { ...process.env, ...env } };
    return (await promisify(execFile)(command, args, options)).stdout;
  };
}

function listVariables(all: readonly Instance[], node: NodeInfo): Record<string, string> {
  const variables: Record<string, string> = { PORT: String(node.port), DATA_DIR: node.dataDir };
  for (const { name, service } of all.filter(({ listens }) => listens !== false)) {
    const port = node.places?.find((place) => place.name === name)?.ports['client'];
    // The name of a service with several instances stands for the first one.
    for (const each of [name, service])
      variables[`${each.toUpperCase().replaceAll('-', '_')}_PORT`] ??= String(port);
  }
  return variables;
}
