/** Streams the events of a cluster's containers from a `docker events` process that runs as long as the cluster. */
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import type { Engine } from './engine.ts';
import { LABEL } from './labels.ts';

const ACTIONS = ['start', 'die', 'pause', 'unpause'] as const;

export interface ContainerEvent {
  readonly action: string;
  readonly container: string;
  /** The engine's time in seconds since the Unix epoch, with nanoseconds. */
  readonly time: string;
  /** The exit code of a `die` event. */
  readonly exitCode: number;
}

/** Returns the process. `id` is the cluster's id, as stored in `LABEL.id`. */
export function watchContainers(
  engine: Engine,
  id: string,
  onEvent: (event: ContainerEvent) => void,
): ChildProcess {
  // `--since` makes the engine report past events first, so that none is missed while the client connects.
  const client = engine.spawn(
    [
      'events',
      '--since',
      '1',
      '--filter',
      'type=container',
      '--filter',
      `label=${LABEL.id}=${id}`,
      ...ACTIONS.flatMap((action) => ['--filter', `event=${action}`]),
      '--format',
      '{{.Action}} {{.Actor.Attributes.name}} {{.TimeNano}} {{.Actor.Attributes.exitCode}}',
    ],
    ['ignore', 'pipe', 'ignore'],
  );
  createInterface({ input: client.stdout as Readable }).on('line', (line) => {
    const [action = '', container = '', ns = '', code] = line.split(' ');
    const time = `${ns.slice(0, -9)}.${ns.slice(-9)}`;
    onEvent({ action, container, time, exitCode: Number(code) });
  });
  return client;
}
