/** A scene as whoever shows it sees it. */
import type { Protocol } from '../protocols/protocol.ts';
import type { Frame } from './frames.ts';
import type { Wrong } from './judge.ts';
import type { Scene } from './scene.ts';

export interface Played {
  readonly scene: Scene;
  readonly protocol: Protocol;
  /** Frames so far; more come by `reach`. */
  readonly frames: readonly Frame[];
  /** The first that was wrong, and the frame that showed it. */
  readonly wrong: (Wrong & { readonly frame: number }) | undefined;
  /** A rule inside that broke, seen by no client yet perhaps. */
  readonly broken: { readonly frame: number; readonly text: string } | undefined;
  /** Nothing more happens by itself. */
  readonly over: boolean;
  /** Plays on until there are so many frames, or nothing more happens. */
  reach(count: number): void;
  /** Events of the history that were judged up to that frame. */
  judgedAt(frame: number): number;
}
