/** Derives from a plan what its snapshot depends on, so that plans with other seeds, faults and workloads share one. */
import { realpathSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { given } from '../../base/given.ts';
import { redact } from '../../base/secrets.ts';
import { UserError } from '../../base/user-error.ts';
import { findTool } from '../cluster/netns/tool.ts';
import { neededDisks } from '../plan/deployment.ts';
import type { Plan } from '../plan/plan.ts';
import type { TestSetup } from '../plan/test-setup.ts';
import { packageRoot } from '../runner/build-info.ts';
import type { NodeInfo, Program } from '../target.ts';
import { findProgram } from '../target/find-program.ts';
import type { ImageContents } from './guest-image.ts';
import type { BootMessage } from './protocol.ts';
import { collectUserFiles, isFile } from './user-files.ts';

export interface ClusterDescription {
  readonly contents: ImageContents;
  readonly message: BootMessage;
}

/** Throws a `UserError` if the guest would need a secret, which its snapshot would then store. */
export async function describeCluster(plan: Plan, setup: TestSetup): Promise<ClusterDescription> {
  const { target, modes } = setup.context.subject;
  const { needs = [] } = target;
  const root = realpathSync(await packageRoot());
  const programs = listPrograms(plan, setup);
  const named = programs
    .flatMap(({ command, args, before = [], beside = [] }) => [
      [command, ...args],
      ...before,
      ...beside,
    ])
    .flatMap(([command = '', ...args]) => [
      findTool(command) ?? command,
      ...args.map((arg) => arg.replace(/^-[\w.-]+=/, '')),
    ]);
  const { paths, variables } = collectUserFiles(
    [
      ...[
        plan.target?.path,
        plan.workload.module,
        plan.client,
        plan.build?.path,
        ...needs.map(findProgram),
        ...named,
      ].filter(
        (path): path is string =>
          path !== undefined &&
          isAbsolute(path) &&
          path !== process.execPath &&
          !path.startsWith(`${root}/dist/`) &&
          isFile(path),
      ),
      ...(plan.exact?.files ?? []),
    ],
    root,
  );
  const env = Object.fromEntries(
    variables
      .toSorted()
      .flatMap((name) =>
        name in process.env && !GUEST_VARIABLES.has(name) ? [[name, process.env[name] ?? '']] : [],
      ),
  );
  const [secret] = Object.entries(env).find(([, value]) => redact(value) !== value) ?? [];
  if (secret !== undefined)
    throw new UserError(
      `your code reads ${secret}, and the snapshot of --exact would store that secret.`,
      `Unset ${secret}; the guest has no network, so it needs no real credentials.`,
    );
  // Modes that differ only in their clients have the same programs.
  const isSame = (mode: NonNullable<Plan['mode']>): boolean =>
    JSON.stringify(listPrograms({ ...plan, mode }, setup)) === JSON.stringify(programs);
  const { name, promises } = (setup.isolatesRuns ? modes.find(isSame) : plan.mode) ?? {};
  const { protocol, bugs, system, runtime, nodes, options, timing, build, args, client, regions } =
    plan;
  const settings = {
    ...{ protocol, bugs, system, runtime, nodes, options, timing },
    ...given({
      target: plan.target,
      build,
      args,
      client,
      regions,
      mode: name === undefined ? undefined : { name, promises: promises ?? [] },
    }),
    ...(!setup.isolatesRuns && {
      workload: given({ name: plan.workload.name, module: plan.workload.module }),
    }),
  };
  return {
    contents: {
      root,
      packages: needs.flatMap((need) => (need.from === undefined ? need.package : [])),
      files: paths,
    },
    message: { settings, disks: neededDisks(plan, target), env },
  };
}

/** The guest has its own values of these variables. */
const GUEST_VARIABLES: ReadonlySet<string> = new Set(['PATH', 'HOME', 'TMPDIR', 'NODE_ENV']);

/** Returns the programs of the nodes, for placeholder addresses. */
function listPrograms(plan: Plan, { context: { subject, workload } }: TestSetup): Program[] {
  const target = subject.createTarget(plan, { name: 'guest', workload, traceDir: undefined });
  const address = { host: '127.0.0.1', port: 1 };
  const ports = Object.fromEntries(['client', ...(target.ports ?? [])].map((name) => [name, 1]));
  const places = plan.nodes.map((name) => ({
    name,
    host: address.host,
    outside: address.host,
    ports,
  }));
  return plan.nodes.flatMap((name) => {
    const peers = plan.nodes
      .filter((peer) => peer !== name)
      .map((peer) => ({ name: peer, ...address }));
    const node: NodeInfo = {
      name,
      ...address,
      run: 'guest',
      listen: { ...address, peerPort: 2 },
      dataDir: '/nonexistent',
      peers,
      ...(target.ports && { places }),
    };
    return target.program?.(node, { bootstrap: true, founders: plan.nodes }) ?? [];
  });
}
