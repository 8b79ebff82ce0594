import { HermesCommand } from '../src/cli/hermes-command.ts';
import { Args } from '../src/cli/oclif.ts';

export default class AgentImageCommand extends HermesCommand {
  static override summary = 'build the image that injects faults on Kubernetes';
  static override description =
    'Builds the image with Docker and prints its name. Push it to a registry or load it into the nodes. If you choose a name, pass it to --agent-image.';
  static override examples = [
    '<%= config.bin %> agent-image',
    '<%= config.bin %> agent-image registry.example.com/hermes-agent:1',
  ];
  static override args = {
    name: Args.string({
      description: 'name of the image (default: the one that runs use without --agent-image)',
    }),
  };

  async run(): Promise<object> {
    const { args } = await this.parse(AgentImageCommand);
    const { resolveEngine } = await import('../src/cluster/docker/engine.ts');
    const { ensureImage } = await import('../src/cluster/docker/image/program-image.ts');
    const { DEFAULT_AGENT_IMAGE } = await import('../src/cluster/docker/image/agent-script.ts');
    const image = args.name ?? DEFAULT_AGENT_IMAGE;
    const engine = await resolveEngine(undefined);
    await engine.step('tag an image', [
      'tag',
      await ensureImage(engine, (text) => this.note(text)),
      image,
    ]);
    this.log(image);
    return { image };
  }
}
