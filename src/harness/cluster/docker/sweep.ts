/** Removes the resources that crashed clusters left on the engine when their `EngineWatchdog` was killed too. */
import { findTool } from '../netns/tool.ts';
import { engineOf } from './engine.ts';
import { LABEL } from './labels.ts';
import { deadClusters } from './probe.ts';
import { type Found, removeAll } from './remains.ts';

/** A cluster that was cleaned up, with anything that could not be removed. */
export interface Swept {
  readonly name: string;
  readonly left: readonly string[];
}

/** Cleans up the dead clusters from this machine that match `filter`. It never throws. */
export async function sweepDead(which: (cluster: Found) => boolean): Promise<Swept[]> {
  if (findTool('docker') === undefined) return [];
  try {
    const engine = await engineOf(undefined);
    const dead = (await deadClusters(engine)).filter(which);
    return await Promise.all(
      dead.map(async ({ name, id }) => ({
        name,
        left: await removeAll(engine, `${LABEL.id}=${id}`),
      })),
    );
  } catch {
    // If the engine is unreachable, there is nothing to clean up.
    return [];
  }
}
