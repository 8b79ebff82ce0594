/** The configuration of a testbed in containers, made by the process that opens the cluster. JSON-able. */
import type { EngineAddress } from './engine.ts';

export interface DockerConfig {
  readonly engine: EngineAddress;
  /** Tag of the image of all containers. */
  readonly image: string;
  /**
   * Tag of the image for another system's programs, which run in containers beside those; absent: our replicas run in
   * them.
   */
  readonly system?: string;
  /** Cores of each node; absent: all. */
  readonly cpus?: number;
  /** Memory of each node, as docker writes it (`256m`); absent: all. */
  readonly memory?: string;
}
