/** The interface of code that runs beside a Compose project in its supervisor, and acts on its containers. */
import type { ChildProcess } from 'node:child_process';
import type { Container } from '../docker/container.ts';
import type { Engine } from '../docker/engine.ts';
import type { Project } from './project.ts';

export interface CompanionOptions {
  readonly engine: Engine;
  /** The tag of the hermes image. */
  readonly image: string;
  /** The name of the project's copy. */
  readonly name: string;
  readonly seed: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly containers: ReadonlyMap<string, Container>;
  /** Starts a `docker` command that ends with the cluster. */
  spawn(args: readonly string[]): ChildProcess;
}

/** The run can call its other methods through the supervisor. Its class is the default export of its module. */
export interface Companion {
  /** Adapts the copy, and calls `create` to create its containers. */
  createContainers(copy: Project, create: (adapted: Project) => Promise<void>): Promise<void>;
}
