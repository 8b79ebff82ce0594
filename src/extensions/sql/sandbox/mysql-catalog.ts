/** Reads the user's objects from MySQL's information schema, which lists only those on which the login has a privilege. */
import { extractCode } from '../references.ts';
import type { SqlClient } from '../../../cluster/target/sql-access.ts';
import type { Action, Catalog, CatalogObject } from './reach.ts';
import { queryColumn, queryRecords } from './sandbox.ts';

const OBJECTS = `SELECT 'TABLE' AS kind, table_schema AS db, table_name AS name FROM information_schema.tables WHERE lower(table_schema) = ?
  UNION ALL SELECT 'ROUTINE', routine_schema, routine_name FROM information_schema.routines WHERE lower(routine_schema) = ?`;

/** The server qualifies and quotes the names in a view, so a parenthesis after a quote is a call of a stored function. */
const ACTIONS = [
  `SELECT concat('the view ', table_name, if(view_definition = '', ' (whose definition needs SHOW VIEW)', '')) AS label,
    uses, concat(prefix, view_definition) AS code,
    if(view_definition = '' OR view_definition LIKE '%\`(%', 'opaque', 'owner') AS rights
    FROM information_schema.views, (SELECT 'SELECT' AS uses, '' AS prefix UNION SELECT 'INSERT UPDATE DELETE', 'CREATE VIEW ') AS v
    WHERE table_schema = ? AND table_name = ?`,
  `SELECT concat('the foreign key ', constraint_name) AS label, verb AS uses, 'owner' AS rights,
    concat(if(verb = 'DELETE' AND delete_rule = 'CASCADE', verb, 'UPDATE'), ' \`', constraint_schema, '\`.\`', table_name, '\`') AS code
    FROM information_schema.referential_constraints, (SELECT 'UPDATE' AS verb UNION SELECT 'DELETE') AS v
    WHERE unique_constraint_schema = ? AND referenced_table_name = ?
    AND if(verb = 'DELETE', delete_rule, update_rule) NOT IN ('RESTRICT', 'NO ACTION')`,
  `SELECT concat('the ', engine, ' table ', table_name) AS label, 'LIKE INSERT UPDATE DELETE' AS uses, '' AS code, 'opaque' AS rights
    FROM information_schema.tables WHERE table_schema = ? AND table_name = ?
    AND upper(engine) IN ('FEDERATED', 'CONNECT', 'SPIDER', 'MRG_MYISAM')`,
  `SELECT concat('the default of ', table_name, '.', column_name) AS label, 'LIKE INSERT UPDATE' AS uses, column_default AS code, 'owner' AS rights
    FROM information_schema.columns WHERE table_schema = ? AND table_name = ? AND column_default LIKE '%nextval(%'`,
];

const TRIGGERS = `SELECT concat('the trigger ', trigger_name) AS label, event_manipulation AS uses, action_statement AS code, 'opaque' AS rights
  FROM information_schema.triggers WHERE event_object_schema = ? AND event_object_table = ?`;
/** A trigger may name objects that the login cannot see, so any write or unfamiliar call counts. */
const MAY_WRITE =
  /\b(?:INSERT|UPDATE|DELETE|REPLACE|CALL|NEXT)\b|[\w`] ?\((?<!(?<!\.)\b(?:AND|OR|IF|IN|NOW|UUID|CONCAT|COALESCE|LOWER|UPPER|TRIM) ?\()/i;

const EXPOSED = `SELECT lower(concat(db, '.', name)) FROM (SELECT table_schema AS db, table_name AS name FROM information_schema.tables
  UNION SELECT routine_schema, routine_name FROM information_schema.routines) AS objects
  WHERE db NOT RLIKE '^(hermes_|(information_schema|performance_schema|mysql|sys)$)' AND name NOT RLIKE '^hermes_' ORDER BY 1`;

export async function readCatalog(client: SqlClient): Promise<Catalog> {
  const databases = (await queryColumn(client, 'SHOW DATABASES')).map((each) => each.toLowerCase());
  const names = new Map<CatalogObject, [database: string, name: string]>();
  return {
    schemas: databases.filter((each) => each !== 'information_schema'),
    path: [],
    async listObjects(schema) {
      const rows = await queryRecords<Record<'kind' | 'db' | 'name', string>>(client, OBJECTS, [
        schema,
        schema,
      ]);
      return rows.map(({ kind, db, name }) => {
        const identity = [db, name].map((each) => `\`${each.replaceAll('`', '``')}\``).join('.');
        const object = { kind, schema, name: name.toLowerCase(), identity };
        names.set(object, [db, name]);
        return object;
      });
    },
    async listActions(object) {
      const [database = '', name = ''] = names.get(object) ?? [];
      // A routine runs in its own database, and by default as its definer.
      if (object.kind === 'ROUTINE')
        return [{ label: `the routine ${database}.${name}`, uses: '', code: '', rights: 'opaque' }];
      const triggers = await queryRecords<Action>(client, TRIGGERS, [database, name]);
      const actions = triggers.filter(({ code }) => MAY_WRITE.test(extractCode(code, 'mysql')));
      for (const query of ACTIONS)
        actions.push(...(await queryRecords<Action>(client, query, [database, name])));
      if (await seesTriggers(client, database)) return actions;
      const label = `${database}.${name} (whose triggers are visible only with TRIGGER ON ${database}.*)`;
      return [...actions, { label, uses: 'INSERT UPDATE DELETE', code: '', rights: 'opaque' }];
    },
  };
}

/** Unlike the information schema, SHOW GRANTS includes the privileges of the active roles. */
export async function seesTriggers(client: SqlClient, database: string): Promise<boolean> {
  // A server without accounts rejects the statement, and shows everything.
  const grants = await queryColumn(client, 'SHOW GRANTS').catch(() => ['GRANT ALL ON *.*']);
  return grants.some((grant) => {
    const [, pattern] = /^GRANT .*\b(?:ALL|TRIGGER)\b.* ON `?(.+?)`?\.\*/.exec(grant) ?? [];
    const [prefix = '', ...rest] = pattern?.replaceAll('\\', '').split(/[%*]/) ?? [];
    return (
      rest.join('.') === '' && (rest.length > 0 ? database.startsWith(prefix) : database === prefix)
    );
  });
}

/** Returns the objects on which the session has any privilege, since the server does not say which of them it may change. */
export function listExposed(client: SqlClient): Promise<string[]> {
  return queryColumn(client, EXPOSED);
}
