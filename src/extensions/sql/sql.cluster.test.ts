/** Runs SQL workloads on real servers: against the vendors' own programs, beside a user's data, and for their verdicts. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { cases, selectVariants, TEST_SEED } from '../../base/cases.case.ts';
import { Definite } from '../../base/operation.ts';
import { type Random, random } from '../../base/random.ts';
import { start } from '../../cli/start.case.ts';
import { testDirectory } from '../../history/directory.case.ts';
import type { Results } from '../../runner/run/results/results.ts';
import { FILES, VERDICTS } from './files.case.ts';
import {
  generateMysqlScript,
  generatePgbenchScript,
  generatePipelineScript,
} from './generate-script.case.ts';
import { DIALECTS, fuzz, INVOCATION, withFile } from './run-file.case.ts';
import { ScriptSession } from './script-session.ts';
import { type User, useServer } from './servers.case.ts';
import type { Dialect } from '../../cluster/target/sql-access.ts';

const dir = testDirectory();

/** The columns record the context of each statement. */
const EFFECTS: Readonly<Record<Dialect, { create: string; select: string }>> = {
  postgres: {
    create: `CREATE TABLE effects (id serial, value text, xid bigint DEFAULT txid_current(),
      level text DEFAULT current_setting('transaction_isolation') || current_setting('transaction_deferrable'));`,
    select: 'SELECT value, level, dense_rank() OVER (ORDER BY xid) FROM effects ORDER BY id',
  },
  mysql: {
    create: `CREATE TABLE effects (id serial, value text CHARACTER SET utf8mb4, context text);
      CREATE TRIGGER context BEFORE INSERT ON effects FOR EACH ROW SET NEW.context = concat(@@tx_isolation, @@autocommit);`,
    select: 'SELECT hex(value), context FROM effects ORDER BY id',
  },
};

describe.each(DIALECTS)('%s', (dialect) => {
  const server = useServer(dialect);
  const { create, select } = EFFECTS[dialect];
  // CI counts a skipped test as a failure, so a test for the other server has no cases instead.
  const only = (wanted: Dialect): Dialect[] => (wanted === dialect ? [dialect] : []);

  /** Returns the effects in the vendor's program, or its error. */
  async function runReference(body: string, protocol: string): Promise<string | Error> {
    const file = join(dir, 'reference.sql');
    writeFileSync(file, `${body}\n`);
    const level = 'REPEATABLE READ';
    if (dialect === 'mysql')
      return server.query(
        `DROP DATABASE IF EXISTS reference; CREATE DATABASE reference; USE reference; ${create}
        SET SESSION TRANSACTION ISOLATION LEVEL ${level};\n${body}\n${select}; DROP DATABASE reference`,
      );
    await server.query(`DROP TABLE IF EXISTS effects; ${create}`);
    const database = `dbname=shop options='-c default_transaction_isolation=repeatable\\\\ read'`;
    const error = await server.run('pgbench', ['-nt1', '-M', protocol, '-f', file, database]).then(
      () => undefined,
      (thrown: Error) => thrown,
    );
    const effects = await server.query(`${select}; DROP TABLE effects`);
    return error ?? effects;
  }

  const generators: [string, (source: Random) => string, string, number][] =
    dialect === 'postgres'
      ? [
          ['pgbench', generatePgbenchScript, 'simple', 6],
          ['a pipeline of pgbench', generatePipelineScript, 'extended', 1],
        ]
      : [['the mysql client', generateMysqlScript, '', 4]];

  test.each(generators)(
    'a script has the effects that it has in %s',
    { timeout: 1_800_000 },
    async (name, generate, protocol, count) => {
      const total = cases(50 * count, count);
      let compared = 0;
      for (let i = 0; i < total; i++) {
        const body = generate(random(TEST_SEED).split(`${name} ${i}`));
        const text = `-- setup\n${create}\n-- transaction t\n${body}\n-- invariant i\n${select}`;
        const [expected, actual] = await Promise.all([
          runReference(body, protocol),
          withFile(server, 'app', text, async (session, { context }) => {
            await session.transact(INVOCATION);
            const { rows } = await session.client.query(
              select.replace('effects', `${context.name}.effects`),
            );
            const separator = dialect === 'mysql' ? '\t' : '|';
            return rows.map((row) => `${row.join(separator)}\n`).join('');
          }).catch((error: Error) => error),
        ]);
        if (typeof expected === 'string') compared++;
        // hermes accepts some operands that pgbench rejects, but none that have no numeric result.
        if (typeof expected === 'string') expect(actual, body).toBe(expected);
        else if (/int overflow|bigint \w+ out of range|by zero/.test(expected.message))
          expect(String(actual), body).toMatch(/f\.sql:\d+: /);
      }
      expect(compared).toBeGreaterThan(total / 2);
    },
  );

  describe.each<User>(['admin', 'maker', 'app'])('as %s', (user) => {
    // CI tries every file as the administrator, whom the server does not stop, and a few as the other users.
    const files = selectVariants(FILES[dialect], user === 'admin' ? Infinity : 2);
    // A dump is slow, so CI compares only one, after the last file.
    const compared = selectVariants(files.toReversed());
    let before: Promise<string> | undefined;

    test.each(files)('$name changes nothing else on the server', async (file) => {
      before ??= server.dump();
      await before;
      const setup = file.dump
        ? await server.run(file.dump[0] ?? '', file.dump.slice(1))
        : file.setup;
      const body = file.transaction ?? 'INSERT INTO orders (slot) VALUES (:key);';
      const text = `-- setup\n${setup}\n-- transaction t\n${body}\n-- invariant i\nSELECT slot FROM orders WHERE slot = 1`;
      const outcome = await withFile(server, user, text, async (session) => {
        await session.transact(INVOCATION);
        return `${(await session.findViolations(1))[0]?.[1]} new row`;
      }).catch((error: Error & { hint?: string }) => `${error.message} ${error.hint}`);
      const refusal = /^f\.sql:\d+: the statement reaches beyond.*(?:CREATEDB|CREATE USER)/;
      expect(outcome).toMatch(
        file.isolated && user === 'app' ? refusal : (file.error ?? '1 new row'),
      );
      if (compared.includes(file)) expect(await server.dump()).toBe(await before);
    });
  });

  test.each(selectVariants(VERDICTS[dialect], ({ inCi }) => inCi))(
    '$name',
    async ({ text, flags = '', code, output, user = 'app' }) => {
      const ended = await fuzz(server, user, text, '-v', ...flags.split(' ').filter(Boolean)).ended;
      const printed = (ended.stdout + ended.stderr).replaceAll(/\s+/g, ' ');
      expect(ended.code, printed).toBe(code);
      expect(printed).toMatch(output);
    },
  );

  test.each(selectVariants([dialect], (each) => each === 'mysql'))(
    'Ctrl-C during the set-up ends its statement and leaves nothing behind',
    async () => {
      const before = await server.dump();
      const [choose, sleep, list] =
        dialect === 'postgres'
          ? ['SET search_path = public', 'pg_sleep', 'SELECT query FROM pg_stat_activity']
          : ['USE shop', 'sleep', 'SHOW FULL PROCESSLIST'];
      const text = `-- setup\n${choose};\nCREATE TABLE t (a int);\nINSERT INTO t SELECT 1 FROM (SELECT ${sleep}(600)) AS s;
      -- transaction t\nDELETE FROM t;\n-- invariant i\nSELECT * FROM t`;
      const { child, ended } = fuzz(server, 'maker', text);
      await vi.waitFor(async () => expect(await server.query(list)).toContain('(600)'), 30_000);
      child.kill('SIGINT');
      expect((await ended).code).toBe(130);
      expect(await server.query(list)).not.toContain('(600)');
      expect(await server.dump()).toBe(before);
    },
  );

  test.each<[string, string, number[]]>([
    [
      'a statement that matches no row',
      'SELECT * FROM t FOR UPDATE;\nUPDATE t SET a = 2 WHERE a = 5;',
      [],
    ],
    ['an update', 'SELECT 1;\nUPDATE t SET a = 2;', [2]],
    ['a rollback', 'BEGIN;\nDELETE FROM t;\nROLLBACK;\nINSERT INTO t VALUES (3);', [4]],
    ['a function', 'SELECT bump(1);', [1]],
    ['a function that only locks', 'SELECT bump(5);', []],
    dialect === 'postgres'
      ? ['a CTE', 'WITH gone AS (DELETE FROM t RETURNING a) SELECT count(*) FROM gone;', [1]]
      : ['RETURNING', 'DELETE FROM t RETURNING a;', [1]],
  ])('reports the lines that changed rows: %s', async (_, body, lines) => {
    const statements =
      'SELECT max(a) INTO n FROM t WHERE a IN (SELECT a FROM t FOR UPDATE); UPDATE t SET a = a + 1 WHERE a = x; RETURN n;';
    const routine =
      dialect === 'postgres'
        ? `LANGUAGE plpgsql AS $$ DECLARE n int; BEGIN ${statements} END $$`
        : `BEGIN DECLARE n int; ${statements} END`;
    const delimiter = dialect === 'postgres' ? '' : 'DELIMITER //';
    const text = `-- transaction t\n${body}\n-- invariant i\nSELECT 1;\n-- setup
      CREATE TABLE t (a int); INSERT INTO t VALUES (1);\n${delimiter}\nCREATE FUNCTION bump(x int) RETURNS int ${routine}`;
    const [, { changedLines }] = await withFile(server, 'app', text, (session) =>
      session.transact(INVOCATION),
    );
    expect([...changedLines].map((line) => line - 1)).toEqual(lines);
  });

  test('a script without BEGIN keeps the level that it chooses after other settings', async () => {
    const settings =
      dialect === 'postgres'
        ? "SET lock_timeout = '9s'; SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE;"
        : 'SET @a = 1; SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE;';
    const query =
      dialect === 'postgres'
        ? "SELECT current_setting('transaction_isolation') AS level \\gset"
        : 'SELECT * FROM hermes_keys; SELECT trx_isolation_level AS level FROM information_schema.innodb_trx \\gset';
    const text = `-- transaction t\n${settings}\n${query}\n-- invariant i\nSELECT 1`;
    const [variables] = await withFile(server, 'admin', text, (session) =>
      session.transact(INVOCATION),
    );
    expect(variables.get('level')).toMatch(/^serializable$/i);
    const late = text.replace('\n', '\nSELECT 1;\n');
    await expect(withFile(server, 'app', late, async () => {})).rejects.toThrow(
      'f.sql:3: the transaction has already begun',
    );
  });

  const table = 'CREATE TABLE t (a int);';
  const withScript = (setup: string, body: string, heading = 'script'): string =>
    `-- setup\n${setup}\n-- ${heading} t\n${body}\n-- invariant i\nSELECT a FROM t WHERE a < 0`;
  const [lock, unlock] =
    dialect === 'postgres'
      ? ['SELECT pg_advisory_lock(7);', 'SELECT pg_advisory_unlock(7);']
      : ["SELECT GET_LOCK('seven', 60);", "DO RELEASE_LOCK('seven');"];

  test.each(only('postgres'))(
    'a -- script has the transactions that it has in pgbench',
    async () => {
      const procedure = `CREATE OR REPLACE PROCEDURE twice(n int) LANGUAGE plpgsql AS $$ BEGIN
      INSERT INTO effects (value) VALUES (n); COMMIT; INSERT INTO effects (value) VALUES (n + 1); END $$;`;
      const record = "INSERT INTO effects (value) VALUES (current_setting('app.tenant', true))";
      const body = `\\set n -4\nCALL twice(:n);\nVACUUM effects;\nSET LOCAL app.tenant = 1;\n${record};
      BEGIN; SET LOCAL app.tenant = :n; ${record}; ${record}; COMMIT;\n${record} \\; ${record};`;
      await server.query(procedure);
      const expected = await runReference(body, 'simple');
      await server.query('DROP PROCEDURE twice');
      const text = `-- setup\n${create}\n${procedure}\n-- script t\n${body}\n-- invariant i\n${select}`;
      for (const user of ['admin', 'app'] as const)
        await withFile(server, user, text, async (session) => {
          const [, { changedLines }] = await session.transact(INVOCATION);
          const { rows } = await session.client.query(select);
          expect(rows.map((row) => `${row.join('|')}\n`).join('')).toBe(expected);
          expect(changedLines.size).toBeGreaterThan(0);
        });
      await expect(
        withFile(
          server,
          'app',
          text.replace(/script t[^]*(?=-- inv)/, 'transaction t\nCALL twice(1);\n'),
          (session) => session.transact(INVOCATION),
        ),
      ).rejects.toMatchObject({ hint: expect.stringContaining('-- script NAME') });
    },
  );

  test('a -- script that fails releases its session lock, and one that stays in a transaction is a mistake', async () => {
    const setup = 'CREATE TABLE t (a int PRIMARY KEY); INSERT INTO t VALUES (1);';
    const held =
      dialect === 'postgres'
        ? "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'"
        : "SELECT count(IS_USED_LOCK('seven'))";
    await withFile(
      server,
      'app',
      withScript(setup, `${lock} INSERT INTO t VALUES (1); ${unlock}`),
      async (session) => {
        await expect(session.transact(INVOCATION)).rejects.toBeInstanceOf(Definite);
        expect(await server.query(held)).toBe('0\n');
      },
    );
    await expect(
      withFile(server, 'app', withScript(setup, 'BEGIN; DELETE FROM t;'), (session) =>
        session.transact(INVOCATION),
      ),
    ).rejects.toThrow('the script t ends inside a transaction');
  });

  test('a procedure that fails after a commit is indeterminate', async () => {
    const body = 'BEGIN IF n = 1 THEN INSERT INTO t VALUES (1); COMMIT; END IF;';
    const procedure =
      dialect === 'postgres'
        ? `CREATE PROCEDURE p(n int) LANGUAGE plpgsql AS $$ ${body} RAISE 'no'; END $$;`
        : `DELIMITER //\nCREATE PROCEDURE p(n int) ${body} SIGNAL SQLSTATE '45000'; END//\nDELIMITER ;`;
    await withFile(
      server,
      'app',
      withScript(`${table}\n${procedure}`, 'CALL p(:key);'),
      async (session) => {
        await expect(session.transact({ ...INVOCATION, key: 2 })).rejects.toBeInstanceOf(Definite);
        await expect(session.transact(INVOCATION)).rejects.not.toBeInstanceOf(Definite);
      },
    );
  });

  test('a variable in a statement without parameters becomes a literal', async () => {
    const body =
      dialect === 'postgres'
        ? "SET LOCAL app.note = :text; SELECT current_setting('app.note') AS seen \\gset"
        : 'CREATE TEMPORARY TABLE u (a varchar(9) DEFAULT :text); INSERT INTO u VALUES (); SELECT a AS seen FROM u \\gset';
    const literal = dialect === 'postgres' ? "'it''s\\'" : "'it''s\\\\'";
    const text = withScript(table, `SELECT ${literal} AS text \\gset\n${body}`, 'transaction');
    const [variables] = await withFile(server, 'app', text, (session) =>
      session.transact(INVOCATION),
    );
    expect(variables.get('seen')).toBe("it's\\");
  });

  test.each(only('mysql'))('binary values keep their bytes, and BIT is a number', async () => {
    const setup = `CREATE TABLE t (a int, id binary(3), word varbinary(9), sold bit(1), mask bit(64), spot point);
      INSERT INTO t VALUES (1, X'ffee00', '012', 0, ~0, point(1, 2));`;
    // A query with a parameter uses the binary protocol.
    for (const condition of ['true', ":'key' = '1'"]) {
      const body = `SELECT id, word, sold, mask, spot, max(sold) + 0 AS most FROM t WHERE ${condition} \\gset
        \\if :sold = 0 AND :word = '012'
          UPDATE t SET a = -1 WHERE id = :id AND word = :word AND mask = :mask AND spot = :spot AND :most = 0;
        \\endif`;
      const text = withScript(setup, body).replace('SELECT a FROM', 'SELECT id, word, mask FROM');
      const violations = await withFile(server, 'app', text, async (session) => {
        await session.transact(INVOCATION);
        return session.findViolations(1);
      });
      expect(violations[0]?.[3]).toEqual([['0xffee00', '012', '18446744073709551615']]);
    }
  });

  test("a sandbox has the collation and the encoding of the URL's database", async () => {
    const [options, query, expected] =
      dialect === 'postgres'
        ? [
            "TEMPLATE template0 ENCODING 'LATIN1' LOCALE_PROVIDER icu ICU_LOCALE 'sv'",
            "SELECT current_setting('server_encoding'), 'a' < 'B', 'ä' > 'z'",
            ['LATIN1', 't', 't'],
          ]
        : ['COLLATE utf8mb4_bin', 'SELECT collation(b) FROM t', ['utf8mb4_bin']];
    await server.query(`CREATE DATABASE other ${options}`);
    const other = { ...server, url: (user: User) => server.url(user).replace(/shop$/, 'other') };
    const setup = `${dialect === 'postgres' ? 'SET search_path = public;' : ''} CREATE TABLE t (b text); INSERT INTO t VALUES ('x');`;
    const text = `-- setup\n${setup}\n-- transaction t\nSELECT 1;\n-- invariant i\n${query}`;
    const violations = await withFile(other, 'admin', text, (session) => session.findViolations(0));
    await server.query('DROP DATABASE other');
    expect(violations[0]?.[3]).toEqual([expected]);
  });

  test.each(only('postgres'))(
    '-D reaches the set-up and the invariants, the repeat command and a replay',
    async () => {
      const text = `-- setup\nCREATE TABLE t (k int, n int); INSERT INTO t VALUES (:key, :start);
      -- transaction bump\nUPDATE t SET n = n + :step * :scale WHERE k = :key;
      -- invariant i\nSELECT * FROM t WHERE n < :start OR n % 6 <> 0`;
      const flags = ['-D', 'step=2', '-Dscale=3', '--define=start=12', '--ops', '60', '--json'];
      const { stdout, stderr } = await fuzz(server, 'admin', text, ...flags).ended;
      const { valid, again, notes } = JSON.parse(stdout) as Results;
      expect(valid, stderr).toBe(true);
      expect(again).toContain('--define step=2 --define scale=3 --define start=12');
      expect(notes).toEqual([
        'the isolation level was READ COMMITTED',
        expect.stringContaining('hermes added BEGIN and COMMIT'),
      ]);
      const replayed = await start(['replay', '--store', join(server.dir, 'runs')]).ended;
      expect(replayed.code, replayed.stdout + replayed.stderr).toBe(0);
    },
  );

  test('a script that only rolls back fails', async () => {
    const text = '-- transaction t\nBEGIN; SELECT 1; ROLLBACK;\n-- invariant i\nSELECT 1';
    const ended = withFile(server, 'app', text, (session) => session.transact(INVOCATION));
    await expect(ended).rejects.toThrow('rolled back');
  });

  test('a session notices that a node lacks the end of the set-up', async () => {
    const text =
      '-- setup\nCREATE TABLE t (a int);\n-- transaction t\nSELECT 1;\n-- invariant i\nSELECT 1';
    await withFile(server, 'app', text, async (session, { keysTable }) => {
      expect(await session.hasSetup()).toBe(true);
      await server.query(`DELETE FROM ${keysTable}`);
      expect(await session.hasSetup()).toBe(false);
      await server.query(`DROP TABLE ${keysTable}`);
      expect(await session.hasSetup()).toBe(false);
    });
  });

  test.each(only('postgres'))('writes no row if a publication includes new tables', async () => {
    await server.query('CREATE PUBLICATION everything FOR ALL TABLES');
    const text = '-- transaction t\nSELECT 1;\n-- invariant i\nSELECT 1';
    await expect(withFile(server, 'app', text, async () => {})).rejects.toThrow(
      'publication everything',
    );
    await server.query('DROP PUBLICATION everything');
  });

  test.each(only('mysql'))(
    'evaluates invariants on a server that rejects READ ONLY, as TiDB does',
    async () => {
      const text = '-- transaction t\nSELECT 1;\n-- invariant i\nSELECT 1';
      const violations = await withFile(server, 'app', text, ({ client }, workspace) => {
        const rejection = "SIGNAL SQLSTATE '42000' SET MYSQL_ERRNO = 1235";
        const query: typeof client.query = (statement) =>
          client.query(statement.includes('READ ONLY') ? rejection : statement);
        return new ScriptSession(workspace, { ...client, query }).findViolations(0);
      });
      expect(violations).toHaveLength(1);
    },
  );
});
