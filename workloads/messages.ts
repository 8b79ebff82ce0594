/** Generates the unique messages of the `queue` and `log` workloads, and pads them in plans without payloads. */
import type { Value } from '../src/base/operation.ts';
import type { WorkloadOptions } from '../src/runner/clients/workload.ts';

export interface MessagesState {
  readonly mix: WorkloadOptions['mix'];
  /** The most recent message. */
  sent: number;
}

/** A damaged message is cut to this length, so that it does not bloat the history. */
const DAMAGED_LENGTH = 40;

export function initMessages({ mix }: WorkloadOptions): MessagesState {
  return { mix, sent: 0 };
}

/** Returns the payload of a message: the number itself, or a string of `bytes` characters that starts with it. */
export function pad(message: Value, bytes: number): Value {
  return bytes === 0 ? message : JSON.stringify(message).padEnd(bytes, '.');
}

/** Reverses `pad`. A damaged payload remains a string, so the checker reports it as a message that was never sent. */
export function unpad(payload: Value, bytes: number): Value {
  if (bytes === 0 || typeof payload !== 'string') return payload;
  const message = Number.parseInt(payload, 10);
  return payload === pad(message, bytes) ? message : `damaged: ${payload.slice(0, DAMAGED_LENGTH)}`;
}
