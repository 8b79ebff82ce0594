/**
 * Follows the names in a file through the catalog, to the user's objects that it can reach. The result determines the
 * privileges of the run's role, and reveals the writes that no role can prevent.
 */
import {
  extractCode,
  isDynamic,
  isWrite,
  listReferences,
  listWriteTargets,
  mayNotify,
  type ObjectReference,
  type Use,
  WRITES,
} from '../references.ts';
import type { Script } from '../script.ts';
import type { Dialect } from '../../../cluster/target/sql-access.ts';
import { scriptError } from '../statement.ts';
import { SETS_SEARCH_PATH } from '../statement-kinds.ts';

export interface CatalogObject {
  readonly kind: string;
  readonly schema: string;
  readonly name: string;
  /** The quoted name, as GRANT needs it. */
  readonly identity: string;
  /** The qualified name of the table of which a partition or a sequence is a part. */
  readonly parent?: string;
  /** Whether the sandbox hides it from unqualified names. */
  readonly isHidden?: boolean;
}

/** Code that the server runs when an object is used, such as the body of a routine or the action of a foreign key. */
export interface Action {
  readonly label: string;
  /** The uses that run it. If there are none, every use does. */
  readonly uses: string;
  readonly code: string;
  /** `opaque` code runs with its owner's rights too, and is rejected without being read. */
  readonly rights: string;
}

export interface Catalog {
  /** The user's schemas or databases, and those of them that are on the run's search path. All names are in lower case. */
  readonly schemas: readonly string[];
  readonly path: readonly string[];
  listObjects(schema: string): Promise<CatalogObject[]>;
  listActions(object: CatalogObject): Promise<Action[]>;
}

interface Origin {
  readonly line: number;
  /** The label of the action that the file's statement leads to, if any. */
  readonly label?: string;
  readonly isOwner?: boolean;
  /** Whether the code chooses its own search path, so that an unqualified name may be in any schema. */
  readonly hasOwnPath?: boolean;
}

const COPY_ROUTINE: Readonly<Record<Dialect, string>> = {
  postgres: "psql's \\sf",
  mysql: 'mysqldump --no-data --routines',
};
const COPY_TABLE: Readonly<Record<Dialect, string>> = {
  postgres: 'CREATE TABLE t (LIKE public.t INCLUDING ALL)',
  mysql: 'CREATE TABLE t LIKE shop.t',
};

export const USE_DUMP =
  'A file that may notify must run in a temporary database, where your objects do not exist. Define them in the set-up, as pg_dump --schema-only does.';

export function adviseCopy(dialect: Dialect): string {
  return `Copy the tables in the set-up, as in ${COPY_TABLE[dialect]}. Add the definitions of the routines that it needs, which ${COPY_ROUTINE[dialect]} prints, and use all of them by unqualified names.`;
}

export class Reach {
  /** The objects that the file needs, with the writes that it may perform. */
  readonly uses = new Map<CatalogObject, Set<Use>>();
  /** The unqualified names in all code that the file can run. */
  readonly words = new Set<string>();
  /** The unqualified names that the file itself calls. */
  readonly calls = new Set<string>();
  /** The user's schemas that this code names. */
  readonly schemas = new Set<string>();
  /** The definitions of the user's routines that the file can run. */
  readonly routines = new Set<string>();
  readonly #script: Script;
  readonly #catalog: Catalog;
  readonly #objects = new Map<string, Map<string, CatalogObject[]>>();
  readonly #visited = new Set<string>();
  #targets: ReadonlySet<string> = new Set();
  /** The relations that the code may try to change although the file does not name them as targets. */
  readonly #forbidden = new Map<string, Origin>();
  /** The first code that computes names. */
  #dynamic: Origin | undefined;

  constructor(script: Script, catalog: Catalog) {
    this.#script = script;
    this.#catalog = catalog;
  }

  /** Throws a `WorkloadError` if code with its owner's rights could change a relation that is not a target. */
  async follow(
    statements: readonly { line: number; text: string }[],
    mayWrite = true,
  ): Promise<void> {
    const { dialect } = this.#script;
    const codes = statements.map(({ line, text }) => ({ line, code: extractCode(text, dialect) }));
    if (mayWrite)
      this.#targets = new Set(codes.flatMap(({ code }) => listWriteTargets(code, dialect)));
    for (const { line, code } of codes) await this.#visitCode(code, { line });
  }

  /** Whether the privileges of the login decide if the file is safe. */
  get dependsOnPrivileges(): boolean {
    return this.#forbidden.size > 0 || this.#dynamic !== undefined;
  }

  /**
   * Throws a `WorkloadError` unless the server will deny every forbidden write. `exposed` are the qualified names of what
   * the run's login may change or call with its owner's rights. `obstacle` says why that login is the user's own.
   */
  requireConfined(exposed: readonly string[], obstacle?: { cause: string; remedy: string }): void {
    const name = exposed.find((each) => this.#forbidden.has(each)) ?? (this.#dynamic && exposed[0]);
    if (name === undefined) return;
    const origin = this.#forbidden.get(name) ?? (this.#dynamic as Origin);
    const risk = this.#forbidden.has(name)
      ? `could change ${name}, which the file does not name as the target of a write`
      : `computes a name or a statement, so it could reach ${name}`;
    if (obstacle === undefined)
      this.#reject(
        origin,
        `${risk}. A grant to PUBLIC, or to a role that the file assumes, keeps the server from preventing that`,
      );
    this.#reject(
      origin,
      `${risk}. Only a restricted login can prevent that, and hermes could not use one: ${obstacle.cause}`,
      obstacle.remedy,
    );
  }

  async #visitCode(code: string, origin: Origin): Promise<void> {
    const { dialect } = this.#script;
    if (isDynamic(code, dialect)) {
      if (origin.isOwner)
        this.#reject(origin, "computes a statement, and runs with its owner's rights");
      this.#dynamic ??= origin;
    }
    for (const reference of listReferences(code, dialect))
      for (const object of await this.#resolve(reference, origin))
        for (const use of reference.uses) await this.#visitObject(object, use, origin);
  }

  async #resolve(
    { schema, name, isCall }: ObjectReference,
    origin: Origin,
  ): Promise<CatalogObject[]> {
    const { schemas, path } = this.#catalog;
    if (schema !== undefined) {
      if (!schemas.includes(schema)) return [];
      this.schemas.add(schema);
      return this.#find(schema, name);
    }
    this.words.add(name);
    if (isCall && origin.label === undefined) this.calls.add(name);
    const found: CatalogObject[] = [];
    for (const each of origin.hasOwnPath ? schemas : path)
      found.push(...(await this.#find(each, name)));
    // Only the routines that the file itself calls are hidden, because the user's routines may call each other.
    return found.filter(({ kind, isHidden }) =>
      kind === 'ROUTINE'
        ? isCall && (!isHidden || origin.label !== undefined)
        : !isHidden || origin.hasOwnPath,
    );
  }

  async #find(schema: string, name: string): Promise<CatalogObject[]> {
    if (!this.#objects.has(schema))
      this.#objects.set(
        schema,
        Map.groupBy(await this.#catalog.listObjects(schema), (each) => each.name),
      );
    return this.#objects.get(schema)?.get(name) ?? [];
  }

  async #visitObject(object: CatalogObject, use: Use, origin: Origin): Promise<void> {
    this.schemas.add(object.schema);
    const name = `${object.schema}.${object.name}`;
    const mayChange = /^(?:TABLE|SEQUENCE)$/.test(object.kind) && (use === 'other' || isWrite(use));
    const isTarget = this.#targets.has(name) || this.#targets.has(object.parent ?? '');
    if (mayChange && !isTarget) {
      if (origin.isOwner)
        this.#reject(
          origin,
          `changes ${name} with its owner's rights, although the file does not name that as the target of a write`,
        );
      if (!this.#forbidden.has(name)) this.#forbidden.set(name, origin);
    }
    const writes = use === 'other' ? WRITES : [use];
    const permitted: readonly Use[] = mayChange ? ['SELECT', ...(isTarget ? writes : [])] : [use];
    this.uses.set(object, new Set([...(this.uses.get(object) ?? []), ...permitted]));
    const visit = JSON.stringify([object.identity, permitted, origin.isOwner, origin.hasOwnPath]);
    if (this.#visited.has(visit)) return;
    this.#visited.add(visit);
    for (const action of await this.#catalog.listActions(object))
      if (action.uses === '' || permitted.some((each) => action.uses.includes(each))) {
        if (object.kind === 'ROUTINE') this.routines.add(action.code);
        await this.#visitAction(action, origin);
      }
  }

  #visitAction({ label, code: text, rights }: Action, caller: Origin): Promise<void> {
    const code = extractCode(text, this.#script.dialect);
    const origin = {
      line: caller.line,
      label,
      isOwner: caller.isOwner === true || rights === 'owner',
      hasOwnPath: caller.hasOwnPath === true || SETS_SEARCH_PATH.test(text),
    };
    if (rights === 'opaque')
      this.#reject(origin, 'may change your data in a way that no restricted login prevents');
    if (mayNotify(text, this.#script.dialect))
      this.#reject(origin, 'may send a notification to the listeners of your database', USE_DUMP);
    return this.#visitCode(code, origin);
  }

  #reject({ line, label }: Origin, problem: string, remedy?: string): never {
    const { file, dialect } = this.#script;
    const subject = label === undefined ? 'the statement' : `the statement uses ${label}, which`;
    throw scriptError(
      file,
      line,
      `${subject} ${problem}`,
      `${remedy ?? adviseCopy(dialect)} Nothing in the file was executed.`,
    );
  }
}
