import { REPLICA_FLAGS, type ReplicaFlag } from '../src/kv/server/replica-flags.ts';
import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Flags, type Interfaces } from '../src/cli/oclif.ts';

export default class ReplicaCommand extends HermesCommand {
  static override summary = 'run one replica in the foreground';
  static override description =
    'Clients connect over RESP (redis-cli works), the log goes to stderr as JSON lines, and Ctrl-C stops it. To set up a cluster by hand, see docs/store/replica.md.';
  static override examples = [
    '<%= config.bin %> replica --id 1 --data ./solo --bootstrap',
    '<%= config.bin %> replica --id 1 --peers 2=127.0.0.1:7502,3=127.0.0.1:7503 --data ./n1 --bootstrap',
    '<%= config.bin %> replica --config n1.json -v',
  ];
  static override overview = {
    examples: 2,
    flags: [
      'config',
      'id',
      'peers',
      'data',
      'bootstrap',
      'listen',
      'peer-listen',
      'protocol',
      'secret-file',
    ],
  };
  static override flags: Record<string, Interfaces.Flag<unknown>> = Object.fromEntries(
    REPLICA_FLAGS.map((flag) => [flag.name, toOclifFlag(flag)]),
  );

  async run(): Promise<object> {
    await this.parse(ReplicaCommand);
    const { runReplica } = await import('../src/kv/server/main.ts');
    return runReplica(this.argv.filter((arg) => arg !== '--json'));
  }
}

function toOclifFlag({ name, about, value, char }: ReplicaFlag): Interfaces.Flag<unknown> {
  const flag =
    value === undefined
      ? Flags.boolean({ name, summary: about, ...(char && { char }) })
      : Flags.string({ name, summary: about, helpValue: value });
  return flag as Interfaces.Flag<unknown>;
}
