/** Removes what dead clusters left on the engine, if even their `EngineGuard` was killed. */
import { findTool } from '../netns/tool.ts';
import { engineOf } from './engine.ts';
import { LABEL } from './labels.ts';
import { deadClusters } from './probe.ts';
import { type Found, removeAll } from './remains.ts';

/** A cluster that was removed, and what is left of it. */
export interface Swept {
  readonly name: string;
  readonly left: readonly string[];
}

/** `which`: chooses among the dead clusters that were opened from this machine. Never throws. */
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
    // No engine answers: nothing of ours runs there.
    return [];
  }
}
