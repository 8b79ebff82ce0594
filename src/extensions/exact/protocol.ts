/**
 * The messages between the host and the guest. The host writes one message into the guest's memory before QEMU starts,
 * and the guest appends frames to a file. Neither side ever waits for the other, so the host's timing cannot affect the
 * guest. Snapshots outlive releases, so an incompatible change needs a new `EXACT_FORMAT`.
 */
import type { Plan } from '../../runner/plan/plan.ts';
import type { SetupPlan } from '../restore-request.ts';
import type { Progress, RunRecord } from '../../runner/run/run-record.ts';
import type { RuntimeOptions } from '../../cluster/runtime.ts';

export const EXACT_FORMAT = 'hermes-exact/1';

/**
 * The physical memory that the guest's kernel leaves alone. It holds two 32-bit integers, which are the length of the
 * message and the index of the event at which to open a shell, and then the message as JSON.
 */
export const MAILBOX = { address: 128 * 2 ** 20, bytes: 16 * 2 ** 20, headerBytes: 8 } as const;

/** An index that no event has. It is a small integer to V8, so comparing it takes the same instructions as any other. */
export const NO_EVENT = 2 ** 30 - 1;

/** The PCI slot of the device with which the guest pauses itself. */
export const PAUSE_SLOT = 5;

/** The cluster to start before the snapshot. It has nothing that depends on the seed. */
export interface BootMessage {
  readonly settings: SetupPlan & Pick<Plan, 'args' | 'mode' | 'options' | 'regions' | 'timing'>;
  readonly disks: RuntimeOptions['disks'];
  readonly env: Readonly<Record<string, string>>;
}

/** The run to perform after the snapshot. */
export interface RunMessage {
  readonly plan: Plan;
  readonly stopOnViolation: boolean;
}

/** A frame is a line of JSON. A `file` frame is followed by `bytes` bytes, which are appended to a file of the run. */
export type Frame =
  | { readonly type: 'phase'; readonly text: string }
  | ({ readonly type: 'progress'; readonly invoked: number } & Omit<Progress, 'tally' | 'status'>)
  | { readonly type: 'file'; readonly name: string; readonly bytes: number }
  | { readonly type: 'error'; readonly message: string; readonly hint?: string | undefined }
  | {
      readonly type: 'done';
      readonly record: Omit<RunRecord, 'tally'>;
      readonly connectErrors: readonly string[];
    }
  /** The guest has stopped for a shell. `history` holds the lines that the `file` frames have not delivered yet. */
  | { readonly type: 'stopped'; readonly history: string }
  | { readonly type: 'output'; readonly text: string; readonly prompt: string };
