/** What others replicate: a state of their own, changed by commands in one order everywhere. */
import type { ByteMachine } from '../protocols/machine.ts';

/**
 * The same commands in the same order have to give the same state on every replica: no clock, no chance, no I/O. What
 * it needs of these stands in the command. Commands, answers, questions and the state are what JSON can hold.
 *
 * @typeParam C command, @typeParam A its answer, @typeParam Q question, @typeParam B its answer
 */
export interface StateMachine<C = unknown, A = unknown, Q = unknown, B = unknown> {
  /** Changes the state. What it throws reaches the client, and nothing may have changed. */
  apply(command: C): A;
  /** Reads the state, and changes nothing. */
  query(question: Q): B;
  /** All of the state. */
  snapshot(): unknown;
  /** Puts a state that `snapshot` gave in the place of the own one. */
  restore(state: unknown): void;
}

export function toBytes(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value) ?? 'null', 'utf8');
}

export function fromBytes(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString('utf8'));
}

/** The machine as a protocol takes it. */
export function overBytes(machine: StateMachine): ByteMachine {
  return {
    apply: (command) => toBytes(machine.apply(fromBytes(command))),
    query: (question) => toBytes(machine.query(fromBytes(question))),
    snapshot: () => toBytes(machine.snapshot()),
    restore: (state) => machine.restore(fromBytes(state)),
  };
}
