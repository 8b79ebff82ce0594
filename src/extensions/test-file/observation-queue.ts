/** Sends observations through a few clients of their own, so that they delay no action. */
import type { Op, Outcome } from '../../base/operation.ts';
import type { ClientSystem } from '../../runner/clients/adapter.ts';
import type { Session } from '../../cluster/system.ts';

/** An observation has no id, which tells it from an action with the same name. */
export function isObservation({ id }: Op): boolean {
  return id === undefined;
}

export interface ObservationTask {
  readonly key: number;
  /** Whether an experiment or a trigger waits for it, so that it precedes the others. */
  readonly isUrgent: boolean;
  /** Called just before the request is sent. If it returns false, the task is dropped. */
  begin(): boolean;
  end(outcome: Outcome): void;
}

export const OBSERVERS = 4;
/** A client whose service is down fails at once, and would otherwise take every task from those that can succeed. */
const BACKOFF_NS = 250e6;

export class ObservationQueue {
  readonly #system: ClientSystem;
  readonly #sessions: Session[] = [];
  readonly #idle: Session[] = [];
  readonly #tasks = new Set<ObservationTask>();
  readonly #urgent = new Set<ObservationTask>();
  #pauses = 0;

  constructor(system: ClientSystem) {
    this.#system = system;
    for (let i = 0; i < OBSERVERS; i++) {
      const session = system.session(system.nodes[i % system.nodes.length] as string);
      this.#sessions.push(session);
      session.onUp(() => this.#release(session));
    }
  }

  push(task: ObservationTask): void {
    (task.isUrgent ? this.#urgent : this.#tasks).add(task);
    this.#dispatch();
  }

  /** Sends no observation until the returned function is called. */
  pause(): () => void {
    this.#pauses += 1;
    return () => {
      this.#pauses -= 1;
      this.#dispatch();
    };
  }

  clear(): void {
    this.#urgent.clear();
    this.#tasks.clear();
  }

  close(): void {
    this.clear();
    for (const session of this.#sessions) session.close();
  }

  #release(session: Session): void {
    if (!this.#idle.includes(session)) this.#idle.push(session);
    this.#dispatch();
  }

  #dispatch(): void {
    for (const tasks of [this.#urgent, this.#tasks])
      for (const task of tasks) {
        if (this.#idle.length === 0 || this.#pauses > 0) return;
        tasks.delete(task);
        if (task.begin()) this.#send(this.#idle.shift() as Session, task);
      }
  }

  #send(session: Session, task: ObservationTask): void {
    session.submit({ f: 'observe', key: task.key, value: null }, (outcome, reconnects) => {
      task.end(outcome);
      if (reconnects === true) return;
      if (outcome.type === 'ok') this.#release(session);
      else this.#system.at(this.#system.nowNs() + BACKOFF_NS, () => this.#release(session));
    });
  }
}
