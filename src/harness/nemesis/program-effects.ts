/** What can be done inside a program: to its clock, to its disk. */

export type ClockEffect =
  /** The wall clock is off by `offsetMs`. Incarnation numbers are made from this clock. */
  | { readonly clock: 'skew'; readonly offsetMs: number }
  /** The monotonic clock jumps. Where it would go backward, it stands still until true time has caught up. */
  | { readonly clock: 'jump'; readonly offsetMs: number }
  /** The monotonic clock runs faster than true time, by `ratePpm` millionths. */
  | { readonly clock: 'drift'; readonly ratePpm: number }
  /** The monotonic clock jumps, and jumps back, every `periodMs`. */
  | { readonly clock: 'strobe'; readonly offsetMs: number; readonly periodMs: number };

export type DiskEffect =
  /** Writes fail because the disk is full. `atOnce`: the program writes something right away. */
  | { readonly disk: 'full'; readonly atOnce: boolean }
  /** Writes fail or, with `onSync`, fsyncs. */
  | { readonly disk: 'eio'; readonly onSync: boolean; readonly atOnce: boolean }
  /** Each fsync begins late. */
  | { readonly disk: 'slow'; readonly delayMs: number }
  /** The program dies before its next fsync. What was not synced is lost; with `torn`, half of it. */
  | { readonly disk: 'lose-unsynced' | 'torn' };

export type ProgramEffect = ClockEffect | DiskEffect;
