/** The JSON-serializable configuration of a Docker testbed, created by the process that starts the cluster. */
import type { EngineAddress } from './engine.ts';

export interface DockerConfig {
  readonly engine: EngineAddress;
  /** The tag of the hermes image. */
  readonly image: string;
  /** The image tag of an external system, which runs in sidecar containers. It is omitted for the built-in store. */
  readonly system?: string;
  /** The CPU limit of each node, if any. */
  readonly cpus?: number;
  /** The memory limit of each node, if any, in Docker's notation (`256m`). */
  readonly memory?: string;
}
