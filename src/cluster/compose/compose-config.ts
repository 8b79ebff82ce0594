import type { EngineAddress } from '../docker/engine.ts';
import type { Layout } from '../roles/layout.ts';
import type { Project } from './project.ts';

/** The JSON-serializable configuration of a Compose driver, created by the process that starts the cluster. */
export interface ComposeConfig {
  readonly engine: EngineAddress;
  /** The tag of the hermes image. */
  readonly image: string;
  /** The command that runs Docker Compose. */
  readonly command: readonly string[];
  /** The user's project with its replicas expanded. It contains secrets. */
  readonly project: Project;
  readonly layout: Layout;
  readonly allowOutbound: boolean;
  /** The shell command of `--setup`, which runs in `cwd`. */
  readonly setup: string | undefined;
  /** The URL of the module of a `Companion`. The services may then run a workload of their own. */
  readonly companion?: string | undefined;
  readonly cwd: string;
}
