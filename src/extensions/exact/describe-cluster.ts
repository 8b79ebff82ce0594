/** Derives from a plan what its snapshot depends on, so that plans with other seeds, faults and workloads share one. */
import { realpathSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { fromKeys } from '../../base/from-keys.ts';
import type { Mode } from '../../base/mode.ts';
import { given } from '../../base/given.ts';
import { redact } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { findTool } from '../../cluster/netns/tool.ts';
import { neededDisks } from '../../runner/setup/deployment.ts';
import type { Plan } from '../../runner/plan/plan.ts';
import type { RunToRecord } from '../../runner/run/record-run.ts';
import { packageRoot } from '../../runner/setup/build-info.ts';
import { StateCopy } from '../../cluster/target/target-state.ts';
import type { Program } from '../../cluster/target/program.ts';
import { findProgram } from '../../cluster/target/find-program.ts';
import type { ImageContents } from './guest-image.ts';
import type { BootMessage } from './protocol.ts';
import { collectUserFiles, isFile } from './user-files.ts';

/** The guest has its own values of these variables. */
const GUEST_VARIABLES: ReadonlySet<string> = new Set(['PATH', 'HOME', 'TMPDIR', 'NODE_ENV']);

type Description = [ImageContents, BootMessage];

/** Throws a `UserError` if the guest would need a secret, which its snapshot would then store. */
export async function describeCluster(
  plan: Plan,
  setup: RunToRecord['setup'],
): Promise<Description> {
  const { target, modes } = setup.context.subject;
  const { needs = [] } = target;
  const root = realpathSync(await packageRoot());
  const programs = listPrograms(plan, setup);
  const own = [plan.target?.path, plan.workload.module, plan.client, plan.build?.path];
  const checks = plan.checkFiles?.map(({ path }) => path) ?? [];
  const inferred = [...own, ...checks, ...needs.map(findProgram), ...programs.flatMap(listPaths)]
    .flatMap((path) => (path && isAbsolute(path) && isFile(path) ? path : []))
    .filter((path) => path !== process.execPath && !path.startsWith(`${root}/dist/`));
  const { paths, variables } = collectUserFiles([...inferred, ...(plan.exact?.files ?? [])], root);
  // Modes that differ only in their clients have the same programs.
  const isSame = (mode: Mode): boolean =>
    isDeepStrictEqual(listPrograms({ ...plan, mode }, setup), programs);
  const mode = setup.isolatesRuns ? modes.find(isSame) : plan.mode;
  const { protocol, bugs, system, runtime, nodes, options, timing, build, args, client } = plan;
  const { name, module, isTest } = plan.workload;
  const settings = {
    protocol,
    bugs,
    system,
    runtime,
    nodes,
    options,
    timing,
    ...given({ target: plan.target, build, args, client, regions: plan.regions }),
    ...(mode && { mode: { name: mode.name, promises: mode.promises } }),
    ...(!setup.isolatesRuns && { workload: given({ name, module, isTest }) }),
  };
  const message = { settings, disks: neededDisks(plan, target), env: selectVariables(variables) };
  const packages = needs.flatMap((need) => (need.from === undefined ? need.package : []));
  return [{ root, packages, files: paths }, message];
}

function selectVariables(names: readonly string[]): Record<string, string> {
  const env: Record<string, string> = {};
  for (const name of names.toSorted()) {
    const value = process.env[name];
    if (value === undefined || GUEST_VARIABLES.has(name)) continue;
    if (redact(value) !== value)
      throw new UserError(
        `your code reads ${name}, and the snapshot of --exact would store that secret.`,
        `Unset ${name}; the guest has no network, so it needs no real credentials.`,
      );
    env[name] = value;
  }
  return env;
}

/** Returns the words of a program's commands that may be paths. */
function listPaths(program: Program): string[] {
  const { command, args, before = [], beforeEach = [], beside = [] } = program;
  const commands = [[command, ...args], ...before, ...beforeEach, ...beside];
  return commands.flatMap(([name = '', ...words]) => [
    findTool(name) ?? name,
    ...words.map((word) => word.replace(/^-[\w.-]+=/, '')),
  ]);
}

/** Returns the programs of the nodes, for placeholder addresses. */
function listPrograms(
  plan: Plan,
  { context: { subject, workload } }: RunToRecord['setup'],
): Program[] {
  const target = subject.createTarget(plan, { name: 'guest', workload, traceDir: undefined });
  const ports = fromKeys(['client', ...(target.ports ?? [])], () => 1);
  const address = { host: '127.0.0.1', outside: '127.0.0.1', port: 1, peerPort: 2, ports };
  const places = plan.nodes.map((name) => ({ name, ...address }));
  const shared = {
    run: 'guest',
    listen: address,
    dataDir: '/nonexistent',
    places,
    clusterState: new StateCopy(),
  };
  return places.flatMap((place) => {
    const node = { ...place, ...shared, peers: places.filter((peer) => peer !== place) };
    return target.program?.(node, { bootstrap: true, initialMembers: plan.nodes }) ?? [];
  });
}
