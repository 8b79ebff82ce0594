import { EXIT, HermesCommand } from '../src/cli/hermes-command.ts';
import { Flags } from '../src/cli/oclif.ts';

export default class DoctorCommand extends HermesCommand {
  static override summary = 'check what this machine supports and suggest fixes';
  static override description =
    'Runs short probes with processes, sockets and namespaces for about half a second, then cleans up. Exits with 254 if a requirement of every cluster is missing.';
  static override examples = [
    '<%= config.bin %> doctor',
    '<%= config.bin %> doctor --json',
    '<%= config.bin %> doctor --hosts m1,m2,m3',
    '<%= config.bin %> doctor --context dev',
  ];
  static override overview = { examples: 2 };
  static override flags = {
    hosts: Flags.string({ summary: 'also check these SSH hosts, such as m1,m2,m3' }),
    exact: Flags.boolean({ summary: 'also test that QEMU is deterministic, as --exact requires' }),
    context: Flags.string({
      summary: 'also check this Kubernetes context, and list the namespaces left behind',
    }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(DoctorCommand);
    const { parseHosts } = await import('../src/cluster/hosts/host-names.ts');
    const hosts = flags.hosts === undefined ? [] : parseHosts(flags.hosts);
    const { examine } = await import('../src/cli/doctor/examine.ts');
    const { formatExamination } = await import('../src/cli/doctor/doctor-text.ts');
    if (flags.exact) this.progress('booting two guests, which takes about half a minute');
    const examination = await examine(hosts, flags.context, flags.exact);
    this.log(formatExamination(examination));
    if (!examination.ready) process.exitCode = EXIT.user;
    return examination;
  }
}
