/**
 * Detects a cookie that all calls on each key have shared. If it identifies a session that the server locks, as PHP and
 * ASP.NET do, it hides their races. An application can give that cookie any name. It is pure.
 */
import { joinList } from '../../base/format.ts';
import type { Requirement } from '../../runner/requirements/requirement.ts';

/** The tables that the held call of a race has changed, and those of them that another call of its action used meanwhile. */
export interface Interleaving {
  readonly data: readonly string[];
  readonly interleaved: readonly string[];
}

export class SharedSession {
  /** The cookies of the first request on each key, as `name=value`. */
  readonly #first = new Map<number, readonly string[]>();
  /** The names of the cookies that no request has lacked or changed. */
  #shared: readonly string[] | undefined;
  /** The tables of each action. One action may hold the lock although another does not. */
  readonly #data = new Set<string>();
  readonly #interleaved = new Set<string>();

  /** Takes the `cookie` header of an action's request. */
  take(key: number, header: string): void {
    if (this.#shared?.length === 0) return;
    const cookies = header.split('; ').filter(Boolean);
    const first = this.#first.getOrInsert(key, cookies);
    const names = cookies.filter((each) => first.includes(each)).map(getName);
    this.#shared = (this.#shared ?? names).filter((name) => names.includes(name));
  }

  takeRace(action: string, { data, interleaved }: Interleaving): void {
    for (const table of data) this.#data.add(`${action} ${table}`);
    for (const table of interleaved) this.#interleaved.add(`${action} ${table}`);
  }

  listRequirements(): Requirement[] {
    const shared = this.#shared ?? [];
    const haveInterleaved = this.#data.size > 0 && this.#interleaved.size === this.#data.size;
    if (shared.length === 0 || haveInterleaved) return [];
    return [
      {
        name: 'separate sessions',
        level: 'default',
        reason: 'nothing-to-check',
        problem: `all calls on a key shared the ${shared.length === 1 ? 'cookie' : 'cookies'} ${joinList(shared)}, so the lock of a session may have kept them from racing`,
        remedy:
          'start the session in "connect" instead of "setup" or "prepare", so that each client has its own; if the state then has the ids of their users, list those paths in atomic\'s ignore',
      },
    ];
  }
}

/** A cookie without a name consists of its value, which may be a secret. */
function getName(cookie: string): string {
  return /^([^=]+)=/.exec(cookie)?.[1] ?? 'without a name';
}
