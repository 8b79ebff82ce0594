/** Runs the disk agent of a node in its own container (see `disk-flags.ts`). */
import { connectDisk, type OnLost } from '../disk/agent-client.ts';
import type { NodeDisk } from '../disk/node-disk.ts';
import { diskFlags, type DiskSpec } from './disk-flags.ts';
import type { Engine } from './engine.ts';
import { toEngineError } from './engine-errors.ts';

/** The node's container must exist, so that the engine has copied the image's files into its volumes. */
export async function openDiskContainer(
  engine: Engine,
  spec: DiskSpec,
  onLost: OnLost,
): Promise<NodeDisk> {
  const { name } = spec;
  await engine.step('create a container for disk faults', diskFlags(spec));
  const client = engine.spawn(['start', '--attach', '--interactive', name]);
  const disk = await connectDisk(client).catch((error: Error) => {
    throw toEngineError('start a container for disk faults', error.message, error);
  });
  const onExit = (): void => onLost(`the container ${name}, which holds a node's data, exited`);
  client.once('exit', onExit);
  return {
    request: (request) => disk.request(request),
    async close(): Promise<void> {
      client.off('exit', onExit);
      // If this fails, the removal of the cluster tries again and reports the reason.
      await engine.call(['rm', '--force', '--volumes', name]).catch(() => {});
    },
  };
}
