/**
 * The transition table of a register. A state is a value ID, and an operation kind is READ, WRITE, CAS or FAILED_CAS (a failed
 * cas) together with its values.
 */
import { CAS, FAILED_CAS, READ, WRITE } from '../../columns.ts';
import type { Transitions, RegisterFacts } from './task.ts';

export class RegisterTransitions implements Transitions {
  readonly init = 0;
  readonly kinds: number;
  readonly pure: Uint8Array;
  readonly reset: Uint8Array;
  readonly total: Uint8Array;
  readonly register: RegisterFacts;

  /** `kinds` is the number of distinct operation kinds. `RegisterFacts` describes `lastUse` and `dead`. */
  constructor(kinds: number, lastUse: Int32Array, dead: number) {
    this.kinds = kinds;
    this.pure = new Uint8Array(kinds);
    this.reset = new Uint8Array(kinds);
    this.total = this.reset;
    const needs = new Int32Array(kinds);
    const written = new Int32Array(kinds);
    const refuses = new Int32Array(kinds);
    this.register = { needs, writes: written, refuses, lastUse, dead };
  }

  set(kindId: number, f: number, a: number, b: number): void {
    this.pure[kindId] = f === READ || f === FAILED_CAS ? 1 : 0;
    this.reset[kindId] = f === WRITE ? 1 : 0;
    this.register.needs[kindId] = f === READ || f === CAS ? a : -1;
    this.register.writes[kindId] = f === WRITE ? a : f === CAS ? b : -1;
    this.register.refuses[kindId] = f === FAILED_CAS ? a : -1;
  }

  isImpossible(kindId: number): boolean {
    const requiredValue = this.register.needs[kindId] as number;
    return requiredValue > this.init && !this.register.writes.includes(requiredValue);
  }

  step(state: number, kindId: number): number {
    const { needs, writes, refuses } = this.register;
    const requiredValue = needs[kindId] as number;
    if (requiredValue !== -1 && requiredValue !== state) return -1;
    const written = writes[kindId] as number;
    if (written !== -1) return written;
    return refuses[kindId] === state ? -1 : state;
  }
}
