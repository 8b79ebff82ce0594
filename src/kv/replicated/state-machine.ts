/** The interface for user-defined state machines, whose commands are applied in the same order on every replica. */
import type { ByteMachine } from '../protocols/machine.ts';

/**
 * A deterministic state machine: it must not use clocks, randomness or I/O, so any such input belongs in the command.
 * Commands, queries, their results and the state must be JSON-serializable.
 *
 * @typeParam C A command.
 * @typeParam A The result of a command.
 * @typeParam Q A query.
 * @typeParam B The result of a query.
 */
export interface StateMachine<C = unknown, A = unknown, Q = unknown, B = unknown> {
  /** Applies a command. If it throws, it must leave the state unchanged, and the error is returned to the client. */
  apply(command: C): A;
  /** Runs a read-only query. */
  query(question: Q): B;
  /** Returns the complete state. */
  snapshot(): unknown;
  /** Replaces the state with one that `snapshot` returned. */
  restore(state: unknown): void;
}

export function toBytes(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value) ?? 'null', 'utf8');
}

export function fromBytes(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString('utf8'));
}

/** Adapts a state machine to the byte-level interface that protocols use. */
export function toByteMachine(machine: StateMachine): ByteMachine {
  return {
    apply: (command) => toBytes(machine.apply(fromBytes(command))),
    query: (question) => toBytes(machine.query(fromBytes(question))),
    snapshot: () => toBytes(machine.snapshot()),
    restore: (state) => machine.restore(fromBytes(state)),
  };
}
