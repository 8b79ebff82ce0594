/** Serves a disk on standard input and output. */
import { createHandler, Rpc } from '../control/rpc.ts';
import type { DiskRequest, DiskResult } from '../../nemesis/disk-requests.ts';
import type { NodeDisk } from './node-disk.ts';

export interface AgentCalls {
  /** Resolves when the directories are mounted, and rejects with the cause otherwise. */
  readonly ready: { readonly args: object; readonly result: void };
  readonly request: { readonly args: DiskRequest; readonly result: DiskResult };
}

/** Handles one request at a time, and closes the disk when standard input closes or a signal arrives. */
export async function serveDisk(opening: Promise<NodeDisk>): Promise<void> {
  let previous: Promise<unknown> = opening.catch(() => {});
  const handler = createHandler<AgentCalls>('the disk agent', {
    ready: async () => {
      await opening;
    },
    request: (request) => {
      const result = previous.then(async () => (await opening).request(request));
      // A wait for a breakpoint changes nothing, and a later request may be the one that ends it.
      if (request.op !== 'await-breakpoint') previous = result.catch(() => {});
      return result;
    },
  });
  const rpc = new Rpc(process.stdin, process.stdout, handler);
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.on(signal, () => rpc.close());
  await rpc.closed;
  const disk = await opening.catch(() => undefined);
  await disk?.close();
}
