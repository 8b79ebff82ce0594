/** `hermes cluster up`: starts a cluster and leaves it running. */
import { ChangeCommand } from '../../src/cli/cluster/change-command.ts';
import { Flags } from '../../src/cli/oclif.ts';

export default class ClusterUpCommand extends ChangeCommand {
  static override summary = 'start a cluster and leave it running';
  static override description =
    'Starts real replicas, on this machine or (--hosts) on others, each reachable by redis-cli and every Redis client. The cluster stays until "hermes cluster down".';
  static override examples = [
    '<%= config.bin %> cluster up',
    '<%= config.bin %> cluster up --nodes 5 --name big',
    '<%= config.bin %> cluster up --runtime netns --json',
    '<%= config.bin %> cluster up --hosts m1,m2,m3',
    '<%= config.bin %> cluster up --runtime docker --cpus 0.5 --memory 256m',
    '<%= config.bin %> cluster up --target postgres --mode repeatable-read --runtime netns',
  ];
  static override flags = {
    name: Flags.string({ summary: 'name of the cluster', default: 'default' }),
    nodes: Flags.integer({
      summary: 'number of replicas; without it 3, or as many as the target usually has',
      min: 1,
      max: 64,
    }),
    protocol: Flags.string({ summary: 'protocol that the replicas run', default: 'hermes' }),
    mode: Flags.string({
      summary: 'way to use the system, where it has several (hermes targets lists them)',
    }),
    runtime: Flags.string({
      summary: 'where the replicas run: process, netns, docker, or auto for the best one here',
      default: 'process',
      env: 'HERMES_RUNTIME',
    }),
    'base-port': Flags.integer({
      summary: 'node n listens on this port + n; without it 7100, or the next free block of 20',
      min: 1,
      max: 65_000,
    }),
    links: Flags.option({
      summary: 'links between replicas: through the link proxy, which faults need, or direct',
      options: ['proxy', 'direct'] as const,
      default: 'proxy' as const,
    })(),
    hosts: Flags.string({
      summary: 'other machines on which the replicas run, as ssh knows them: m1,m2,m3',
    }),
    'docker-host': Flags.string({
      summary: 'Docker engine: a URL; without it DOCKER_HOST, then the current context',
    }),
    cpus: Flags.string({ summary: 'containers: cores of each node' }),
    memory: Flags.string({ summary: 'containers: memory of each node, as 256m' }),
    'time-scale': Flags.string({ summary: "scale of all the replicas' timers", default: '1' }),
    bug: Flags.string({ summary: 'planted bugs, by name or number, with commas' }),
    target: Flags.string({
      aliases: ['system'],
      summary: 'another system: etcd (hermes targets lists them), or the path of a file',
    }),
    bin: Flags.string({ summary: 'a build of your own of that system', dependsOn: ['target'] }),
    image: Flags.string({
      summary: 'a container image with that system; the nodes are containers then',
      dependsOn: ['target'],
      exclusive: ['bin'],
    }),
    arg: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      summary: "one more argument for that system's program: --arg=--snapshot-count=1000",
      dependsOn: ['target'],
    }),
    trace: Flags.boolean({ summary: 'replicas write what they do (hermes diagram --cluster)' }),
    verbose: Flags.boolean({ char: 'v', summary: 'replicas log every change of state' }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(ClusterUpCommand);
    const { upCluster, upText } = await import('../../src/cli/cluster/up.ts');
    const { chosenTarget } = await import('../../src/cli/cluster/chosen-target.ts');
    const { hostNames } = await import('../../src/harness/cluster/hosts/host-names.ts');
    const { name, links, image } = flags;
    const runtime = image === undefined ? flags.runtime : 'docker';
    const place = {
      hosts: flags.hosts === undefined ? undefined : hostNames(flags.hosts),
      dockerHost: flags['docker-host'],
      cpus: flags.cpus,
      memory: flags.memory,
      image,
    };
    const bugs = flags.bug?.split(',') ?? [];
    const target = await chosenTarget({
      ...flags,
      ...{ runtime, place, bugs, args: flags.arg, timeScale: flags['time-scale'] },
    });
    const nodes = flags.nodes ?? target.usualNodes ?? 3;
    const basePort = flags['base-port'];
    const request = { name, nodes, runtime, basePort, links, target, place };
    return this.show(`cluster ${name}`, async ({ onPhase, signal }) => {
      const up = await upCluster(request, onPhase, signal);
      return { ...up, lines: [upText(up)] };
    });
  }
}
