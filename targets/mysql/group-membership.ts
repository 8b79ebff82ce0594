/**
 * Reads the membership of MySQL Group Replication, whose quorum is a majority of the current view. A restarted member
 * counts again only after the group has expelled and readmitted it.
 */
import { SqlError, type SqlSession } from '../sql/connection.ts';
import { hasGroupName } from './group-settings.ts';

const TABLE_ACCESS_DENIED = 1142;
const MEMBERS_QUERY = `SELECT member_id, member_host, member_state FROM performance_schema.replication_group_members`;

interface Member {
  readonly id: string;
  readonly host: string;
  readonly state: string;
}

/** The views of one cluster. The addresses may be those of proxies or asynchronous replicas, so they show no members. */
export class GroupMembership {
  /** The servers that have been in any view, and the size of the largest one. */
  readonly #known = new Set<string>();
  #size = 0;

  /** Returns whether the server belongs to a group, and remembers its view. */
  async detect(session: SqlSession): Promise<boolean> {
    if (!(await hasGroupName(session))) return false;
    return (await this.#readView(session))?.some(({ id }) => this.#known.has(id)) ?? true;
  }

  /** Throws if the server is a member that has not rejoined, or whose view lacks another one. */
  async assertComplete(session: SqlSession): Promise<void> {
    const view = (await hasGroupName(session)) ? await this.#readView(session) : undefined;
    if (view === undefined) return;
    // Until a restarted server has started Group Replication, its own row has no ID.
    const { rows } = await session.query('SELECT @@server_uuid');
    if (!this.#known.has(rows[0]?.[0] ?? '')) return;
    const absent = view.find(({ state }) => state !== 'ONLINE');
    if (absent !== undefined)
      throw new Error(`the member ${absent.host || 'itself'} is ${absent.state}, expected ONLINE`);
    if (view.length < this.#size)
      throw new Error(`only ${view.length} of the group's ${this.#size} members are ONLINE`);
  }

  /** Returns undefined if the user may not read the view. */
  async #readView(session: SqlSession): Promise<Member[] | undefined> {
    const result = await session.query(MEMBERS_QUERY).catch((error: unknown) => {
      if (error instanceof SqlError && error.number === TABLE_ACCESS_DENIED) return undefined;
      throw error;
    });
    const view = result?.rows.map(([id, host, state]) => ({
      id: id ?? '',
      host: host ?? '',
      state: state ?? '',
    }));
    const joined = view?.filter(({ state }) => state !== 'OFFLINE' && state !== 'ERROR') ?? [];
    for (const { id } of joined) this.#known.add(id);
    this.#size = Math.max(this.#size, joined.length);
    return view;
  }
}
