import { expect, test } from 'vitest';
import { outcomeFromError } from '../../src/base/client-outcome.ts';
import { type SqlConnection, SqlError } from '../sql/connection.ts';
import { invokeSql, sqlAccess } from '../sql/operations.ts';
import { MYSQL_DIALECT } from './client.ts';
import { verifyDeadlocks } from './galera-session.ts';

type View = readonly [status: string, id: string] | Error;

/** Returns a session that starts in view 3, and whose COMMIT reports a deadlock and leads to the view `next`. */
function openSession(next: View): Promise<SqlConnection> {
  let view: View = ['Primary', '3'];
  return verifyDeadlocks({
    closed: new Promise(() => {}),
    close() {},
    async query(statement) {
      if (statement === 'COMMIT') {
        view = next;
        throw new SqlError('40001', 'Deadlock found', 1213);
      }
      if (view instanceof Error) throw view;
      const rows = [
        ['wsrep_cluster_status', view[0]],
        ['wsrep_cluster_conf_id', view[1]],
      ];
      return { rows, changed: 1 };
    },
  });
}

test.each<[string, View, string, string]>([
  ['the membership is unchanged', ['Primary', '3'], 'fail', 'deadlock'],
  ['the node has lost the quorum', ['non-Primary', '3'], 'info', 'other'],
  ['the node has rejoined', ['Primary', '5'], 'info', 'other'],
  ['the status is unavailable', new SqlError('HY000', 'Lock wait timeout', 1205), 'info', 'other'],
])('classifies a deadlock at COMMIT if %s', async (_, view, type, kind) => {
  const op = { f: 'write', key: 1, value: 5 };
  const dialect = { ...MYSQL_DIALECT, table: 't', run: 'r' };
  const error = await invokeSql(await openSession(view), dialect, op).catch(
    (each: unknown) => each,
  );
  expect(outcomeFromError(op, error).type).toBe(type);
  const { classify } = sqlAccess('mysql', 'serializable', () => openSession(view));
  expect(await (await openSession(view)).query('COMMIT').catch(classify)).toBe(kind);
});
