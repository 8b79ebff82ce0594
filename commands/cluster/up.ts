import { nodeName } from '../../src/base/node-name.ts';
import { ChangeCommand } from '../../src/cli/cluster/change-command.ts';
import type { UpRequest } from '../../src/cli/cluster/up-request.ts';
import { YOUR_CLUSTER_FLAGS } from '../../src/cli/cluster/your-cluster-flags.ts';
import { Flags, type Interfaces } from '../../src/cli/oclif.ts';

export default class ClusterUpCommand extends ChangeCommand {
  static override summary = 'start a cluster and leave it running';
  static override description =
    'Starts a cluster on this machine or, with --hosts, on remote ones, and keeps it running until "hermes cluster down". If the cluster has stopped, as in a reboot, resumes it with its data. Nodes of the built-in store accept redis-cli and any other Redis client.';
  static override examples = [
    '<%= config.bin %> cluster up',
    '<%= config.bin %> cluster up --nodes 5 --name big',
    '<%= config.bin %> cluster up --runtime netns --json',
    '<%= config.bin %> cluster up --hosts m1,m2,m3',
    '<%= config.bin %> cluster up --runtime docker --cpus 0.5 --memory 256m',
    '<%= config.bin %> cluster up --target postgres --mode repeatable-read --runtime netns',
    "<%= config.bin %> cluster up --compose compose.yaml --address 'redis://cache*'",
  ];
  static override overview = {
    examples: 2,
    flags: ['name', 'nodes', 'protocol', 'mode', 'runtime', 'target', 'compose', 'address'],
  };
  static override flags = {
    name: Flags.string({ summary: 'cluster name', default: 'default' }),
    nodes: Flags.integer({
      summary: "number of nodes (default: the target's usual size, or 3)",
      min: 1,
      max: 64,
    }),
    protocol: Flags.string({
      summary: 'replication protocol of the built-in store',
      default: 'hermes',
    }),
    mode: Flags.string({
      summary: 'mode of the system, if it has several (see hermes targets)',
    }),
    runtime: Flags.string({
      summary: 'where the nodes run: process, netns, docker, or auto for the best available',
      default: 'process',
      env: 'HERMES_RUNTIME',
    }),
    'base-port': Flags.integer({
      summary: 'node n listens on this port + n (default: 7100, or the next free block of 20)',
      min: 1,
      max: 65_000,
    }),
    links: Flags.option({
      summary: 'connect nodes through the link proxy, which network faults need, or directly',
      options: ['proxy', 'direct'] as const,
      default: 'proxy' as const,
    })(),
    hosts: Flags.string({
      summary: 'run the nodes on these SSH hosts, such as m1,m2,m3',
    }),
    'docker-host': Flags.string({
      summary: 'URL of the Docker engine (default: DOCKER_HOST, then the current context)',
    }),
    cpus: Flags.string({ summary: 'CPU limit per container' }),
    memory: Flags.string({ summary: 'memory limit per container, such as 256m' }),
    'time-scale': Flags.string({
      summary: "multiply the replicas' timeouts by this factor",
      default: '1',
    }),
    bug: Flags.string({ summary: 'comma-separated names or numbers of bugs to inject' }),
    option: Flags.string({
      summary: 'protocol options: name=value,…; durable=false keeps the data only in memory',
      exclusive: ['target', 'compose'],
    }),
    target: Flags.string({
      summary: 'external system to run: a name from hermes targets, or a target file',
    }),
    bin: Flags.string({ summary: 'path to your own build of the target', dependsOn: ['target'] }),
    image: Flags.string({
      summary: 'container image of the target; implies --runtime docker',
      dependsOn: ['target'],
      exclusive: ['bin'],
    }),
    arg: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      summary: "extra argument for the target's server, such as --arg=--snapshot-count=1000",
      dependsOn: ['target'],
    }),
    ...YOUR_CLUSTER_FLAGS,
    client: Flags.string({
      summary: 'template that describes an HTTP store',
      dependsOn: ['compose'],
    }),
    trace: Flags.boolean({ summary: 'record a protocol trace for hermes diagram --cluster' }),
    verbose: Flags.boolean({ char: 'v', summary: 'log every state change of the replicas' }),
  };

  async run(): Promise<object> {
    const { flags, raw } = await this.parse(ClusterUpCommand);
    const { startCluster } = await import('../../src/cli/cluster/up.ts');
    const resume = await import('../../src/cli/cluster/resume.ts');
    const stopped = await resume.findStoppedCluster(flags.name);
    const given = Object.entries(flags).filter(
      ([name]) =>
        name in ClusterUpCommand.flags &&
        raw.some((token) => 'flag' in token && token.flag === name),
    );
    if (stopped !== undefined) resume.checkResumable(stopped, Object.fromEntries(given));
    const request = await (stopped === undefined
      ? this.#resolveRequest(flags)
      : resume.restoreRequest(
          stopped,
          await resume.loadStoppedTarget(stopped, flags.address),
          flags['base-port'] ?? stopped.state.basePort,
        ));
    return this.show(`cluster ${flags.name}`, ({ onPhase, signal }) =>
      startCluster(request, onPhase, signal),
    );
  }

  async #resolveRequest(
    flags: Interfaces.InferredFlags<typeof ClusterUpCommand.flags>,
  ): Promise<UpRequest> {
    const { chooseRuntime, createRecord } = await import('../../src/cli/cluster/up.ts');
    const { resolveClusterTarget } = await import('../../src/cli/cluster/resolve-target.ts');
    const { toStoredForm } = await import('../../src/cli/cluster/resume.ts');
    const { parseHosts } = await import('../../src/cluster/hosts/host-names.ts');
    const { name, links, image } = flags;
    const runtime = image === undefined ? flags.runtime : 'docker';
    const placement = {
      hosts: flags.hosts === undefined ? undefined : parseHosts(flags.hosts),
      dockerHost: flags['docker-host'],
      cpus: flags.cpus,
      memory: flags.memory,
      image,
    };
    const compose = flags.compose && {
      compose: flags.compose,
      address: flags.address,
      profiles: flags.profile,
      setup: flags.setup,
      allowOutbound: flags['allow-outbound'],
      dockerHost: placement.dockerHost,
    };
    const { members, ...chosen } = await chooseRuntime(runtime, placement, compose);
    const bugs = flags.bug?.split(',') ?? [];
    const target = await resolveClusterTarget({
      ...flags,
      key: flags['tls-key'],
      runtime: chosen.runtime,
      bugs,
      args: flags.arg,
      timeScale: flags['time-scale'],
    });
    const count = flags.nodes ?? target.usualNodes ?? 3;
    const nodes = members ?? Array.from({ length: count }, (_, id) => nodeName(id));
    const timeScale = Number(flags['time-scale']);
    const settings = {
      runtime: chosen.runtime.name,
      placement: { ...placement, hosts: placement.hosts?.slice(0, count) },
      links,
      timeScale,
      compose: compose && toStoredForm(compose),
      flags: toStoredForm({ ...flags, nodes: count, runtime }),
    };
    const record = createRecord(target, settings);
    return {
      ...chosen,
      name,
      nodes,
      basePort: flags['base-port'],
      links,
      target,
      timeScale,
      record,
    };
  }
}
