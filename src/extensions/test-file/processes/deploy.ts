/** Runs the `processes` of a test on the local runtime, with the names and roles of services. */
import { readlinkSync } from 'node:fs';
import { redactAddresses, rememberLikelySecrets, rememberSecrets } from '../../../base/secrets.ts';
import { createRuntime } from '../../../cluster/create-runtime.ts';
import { probeLocalMachine } from '../../../cluster/local/machine-support.ts';
import { findMarked } from '../../../cluster/local/process-tree.ts';
import type { Target } from '../../../cluster/target.ts';
import { getSpec, withSpec } from '../../../cluster/target/target-spec.ts';
import { PLAN_OPTIONS } from '../../../runner/options/option-table.ts';
import type { PlanRequest } from '../../../runner/plan/plan-request.ts';
import { type Deployment, deployLayout } from '../../../runner/setup/deployment.ts';
import { listExpansions, readEnvFiles } from './env-files.ts';
import type { Instance } from './instances.ts';
import { planLayout } from './layout.ts';
import { createProgram, getMarker } from './program.ts';
import { createProbe, requireFreePorts } from './readiness.ts';

/** A command may compile the application first. */
const TIMEOUTS_MS = { network: 30_000, start: 30_000, ready: 120_000 };
const NODE_OPTIONS = ['nodes', 'bin', 'args', 'image', 'dockerHost', 'cpus', 'memory'] as const;
const SHARED_NETWORK =
  'processes share the network of this machine; a Compose project has networks of its own';

/** Adds the programs to the target of a test's address, which may know more about the readiness of a database. */
export function withProcesses(
  base: Target,
  all: readonly Instance[],
  directory: string,
  isDatabase: boolean,
): Target {
  for (const { command, env = {} } of all) {
    rememberLikelySecrets({ command });
    rememberEnvFiles(command, directory, env);
    rememberSecrets(env);
    for (const value of Object.values(env)) if (value?.includes?.('://')) redactAddresses(value);
  }
  const probes = new Map(all.map((instance) => [instance.name, createProbe(instance)]));
  const target: Target = {
    ...base,
    program: (node) => createProgram(all, node, directory),
    async ready(node, signal) {
      await probes.get(node.name)?.(node, signal);
      for (const each of listWorkingDirectories(getMarker(node))) rememberEnvFiles('', each);
      const isEndpoint = node.endpoints?.some(({ name }) => name === node.name);
      if (isDatabase && isEndpoint) await base.ready(node, signal);
    },
  };
  return withSpec(target, getSpec(base));
}

function rememberEnvFiles(command: string, directory: string, env: NodeJS.ProcessEnv = {}): void {
  const files = readEnvFiles(command, directory);
  for (const { variables } of files) rememberLikelySecrets(variables);
  for (const each of listExpansions(files, { ...process.env, ...env })) rememberLikelySecrets(each);
}

/** A script may start the application in a directory that the command does not name. */
function listWorkingDirectories(marker: string): Set<string> {
  const directories = findMarked(marker).flatMap((pid) => {
    try {
      return readlinkSync(`/proc/${pid}/cwd`);
    } catch {
      // The process has exited, or belongs to another user.
      return [];
    }
  });
  return new Set(directories);
}

export async function deployProcesses(
  all: readonly Instance[],
  target: Target,
  request: PlanRequest,
): Promise<Deployment> {
  const planned = planLayout(all, request.address ?? '', request);
  // The request of a replay repeats the number of endpoints as `nodes`.
  const unused = NODE_OPTIONS.filter(
    (field) => request[field] !== undefined && request[field] !== planned.endpoints.length,
  ).map(
    (field) =>
      `--${PLAN_OPTIONS[field].flag} has no effect, because the test starts its own processes`,
  );
  const layout = { ...planned, warnings: [...planned.warnings, ...unused] };
  const runtime = createRuntime({ name: 'processes' }, async () => ({
    driver: 'local/create-driver',
    options: {},
    layout,
    location: 'on loopback',
    firstPhase: 'ports and directories of the processes',
    timeoutsMs: TIMEOUTS_MS,
    machine: await probeLocalMachine(),
    limits: {
      partition: SHARED_NETWORK,
      disconnect: SHARED_NETWORK,
      loss: SHARED_NETWORK,
      link: SHARED_NETWORK,
    },
  }));
  const deployment = await deployLayout(runtime, layout, target);
  return {
    ...deployment,
    async open(plan, runTarget, options) {
      await requireFreePorts(all, options.signal);
      return deployment.open(plan, runTarget, options);
    },
  };
}
