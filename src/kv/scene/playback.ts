/** A scene that is being played, as the user interface sees it. */
import type { Protocol } from '../protocols/protocol.ts';
import type { Frame } from './frames.ts';
import type { SceneAnomaly } from './scene-checker.ts';
import type { Scene } from './scene.ts';

export interface Playback {
  readonly scene: Scene;
  readonly protocol: Protocol;
  /** The frames played so far. `reach` adds more. */
  readonly frames: readonly Frame[];
  /** The first anomaly in the history, and the frame that exposed it. */
  readonly anomaly: (SceneAnomaly & { readonly frame: number }) | undefined;
  /** The first invariant violation, which clients may not have observed yet. */
  readonly violation: { readonly frame: number; readonly text: string } | undefined;
  /** Whether the scene has no further steps. */
  readonly over: boolean;
  /** Plays until there are `count` frames or the scene ends. */
  reach(count: number): void;
  /** Returns the number of history events that had been checked by that frame. */
  checkedEventsAt(frame: number): number;
}
