/**
 * Decides which changes to an application's connections to try, and withdraws those that it does not tolerate. The decisions
 * last for all runs of a request, so that only the first one has to start again. It is pure.
 */
import type { Login } from './decline-tls.ts';

export class Adjustments {
  #isWithdrawn = false;
  /** Whether the current start differs from one without adjustments. */
  #isAdjusted = false;
  #isStarting = true;
  readonly #followed = new Set<string>();
  readonly #tls = new Map<string, 'optional' | 'required'>();

  get isWithdrawn(): boolean {
    return this.#isWithdrawn;
  }

  beginStart(isAdjusted: boolean): void {
    this.#isAdjusted = isAdjusted;
    this.#isStarting = true;
  }

  /** Returns whether to start again, because an adjustment may have caused the failure. */
  endStart(hasFailed: boolean): boolean {
    const withdraws = hasFailed && this.#isAdjusted && !this.#isWithdrawn;
    this.#isWithdrawn ||= withdraws;
    this.#isStarting = false;
    return withdraws;
  }

  follows(service: string, variable: string): boolean {
    return !this.#isWithdrawn && this.#followed.has(`${service} ${variable}`);
  }

  /** Returns whether this changes the next start. */
  follow(service: string, variable: string): boolean {
    if (this.#isWithdrawn || this.follows(service, variable)) return false;
    this.#followed.add(`${service} ${variable}`);
    return true;
  }

  /** After the start, a failed login could affect the verdict, so TLS is declined only where that has worked. */
  declinesTls(service: string, dependency: string): boolean {
    const known = this.#tls.get(`${service} ${dependency}`);
    return !this.#isWithdrawn && (known === undefined ? this.#isStarting : known === 'optional');
  }

  /** Returns whether to start again. After the start, a client abandons its login whenever a fault kills it. */
  takeLogin(service: string, dependency: string, login: Login): boolean {
    const route = `${service} ${dependency}`;
    if (this.#tls.get(route) === 'required') return false;
    const isRequired = login === 'rejected' || (login === 'abandoned' && this.#isStarting);
    this.#isAdjusted = true;
    if (isRequired) this.#tls.set(route, 'required');
    if (login === 'accepted') this.#tls.set(route, 'optional');
    return isRequired && this.#isStarting;
  }
}
