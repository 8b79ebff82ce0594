/** Defines the faults that a process can inject into its own clock and disk. */

export type ClockEffect =
  /** Offsets the wall clock, from which incarnation numbers are derived. */
  | { readonly clock: 'skew'; readonly offsetMs: number }
  /** Makes the monotonic clock jump. Instead of going backward, it stalls until real time catches up. */
  | { readonly clock: 'jump'; readonly offsetMs: number }
  /** Makes the monotonic clock run faster than real time by `ratePpm` parts per million. */
  | { readonly clock: 'drift'; readonly ratePpm: number }
  /** Makes the monotonic clock jump back and forth every `periodMs`. */
  | { readonly clock: 'strobe'; readonly offsetMs: number; readonly periodMs: number };

export type DiskEffect =
  /** Fails writes as if the disk were full. If `atOnce` is set, the process writes immediately. */
  | { readonly disk: 'full'; readonly atOnce: boolean }
  /** Fails writes or, if `onSync` is set, fsync calls. */
  | { readonly disk: 'eio'; readonly onSync: boolean; readonly atOnce: boolean }
  /** Delays each fsync. */
  | { readonly disk: 'slow'; readonly delayMs: number }
  /** Kills the process in its next fsync, which stalls for `delayMs` first. Unsynced data is lost, or half of it with `torn`. */
  | { readonly disk: 'lose-unsynced' | 'torn'; readonly delayMs?: number };

export type ProgramEffect = ClockEffect | DiskEffect;
