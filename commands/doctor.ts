/** `hermes doctor`: what this machine can and cannot do, measured, and how to mend it. */
import { EXIT, HermesCommand } from '../src/cli/hermes-command.ts';
import { Flags } from '../src/cli/oclif.ts';

export default class DoctorCommand extends HermesCommand {
  static override summary = 'what this machine can and cannot do, measured, and how to mend it';
  static override description =
    'Starts, stops and cuts small things for about half a second and removes them again. Ends with 254 when something is missing that every cluster needs.';
  static override examples = [
    '<%= config.bin %> doctor',
    '<%= config.bin %> doctor --json',
    '<%= config.bin %> doctor --hosts m1,m2,m3',
  ];
  static override flags = {
    hosts: Flags.string({ summary: 'other machines to look at, too, as ssh knows them: m1,m2,m3' }),
  };

  async run(): Promise<object> {
    const { flags } = await this.parse(DoctorCommand);
    const { hostNames } = await import('../src/harness/cluster/hosts/host-names.ts');
    const hosts = flags.hosts === undefined ? [] : hostNames(flags.hosts);
    const { examine } = await import('../src/cli/doctor/examine.ts');
    const { doctorText } = await import('../src/cli/doctor/doctor-text.ts');
    const examination = await examine(hosts);
    this.log(doctorText(examination));
    if (!examination.ready) process.exitCode = EXIT.user;
    return examination;
  }
}
