/** Detects that all calls on each key have used one session, which hides their races if the server locks it. It is pure. */
import { getOrCreate } from '../../base/get-or-create.ts';
import type { Obligation } from '../../runner/obligations/obligation.ts';

/** PHP, CodeIgniter and ASP.NET lock a session during each request. Other common frameworks do not. */
const LOCKING_SESSION = /(?:^|; *)(PHPSESSID|ci_session|ASP\.NET_SessionId)=([^;]*)/;

export class SharedSession {
  readonly #sessions = new Map<number, string | undefined>();
  #cookie: string | undefined;
  #hasOthers = false;

  /** Takes the `cookie` header of an action's request. */
  take(key: number, header: string): void {
    if (this.#hasOthers) return;
    const [, cookie, session] = LOCKING_SESSION.exec(header) ?? [];
    this.#cookie = cookie;
    this.#hasOthers = !session || getOrCreate(this.#sessions, key, () => session) !== session;
  }

  listObligations(): Obligation[] {
    if (this.#hasOthers || this.#cookie === undefined) return [];
    return [
      {
        name: 'separate sessions',
        level: 'default',
        reason: 'nothing-to-check',
        problem: `all calls on a key shared one session (${this.#cookie}), whose lock may have kept them from racing`,
        remedy:
          'start the session in "connect" instead of "setup" or "prepare", so that each client has its own',
      },
    ];
  }
}
