/** Runs files that could change the user's data through routines, triggers, views, foreign keys, sequences and grants. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { DIALECTS, fuzz, INVOCATION, withFile } from './run-file.case.ts';
import { createSandboxName } from './sandbox/sandbox-name.ts';
import { type User, useServer } from './servers.case.ts';
import type { Dialect } from '../../cluster/target/sql-access.ts';

/**
 * A transaction, or the set-up after the copy of `bookings` and a transaction; the outcome for a user who can create a
 * login; and that for the owner of the tables who cannot, if it differs.
 */
type Case = readonly [body: string | readonly [string, string], restricted: RegExp, own?: RegExp];

const RUNS = /^ran$/;
const DENIED = /(?:permission denied|command denied|Access denied).*only if the file names it/;
const NEEDS_LOGIN =
  /Only a restricted login.*(?:CREATEROLE|CREATE USER).*Nothing in the file was executed/;
const HIDDEN = /The set-up does not create that table/;
const PUBLIC = /A grant to PUBLIC/;
const opaque = (label: string): RegExp =>
  new RegExp(`${label}, which may change your data.*(?:\\\\sf|--routines)`);
const asOwner = (label: string, table: string): RegExp =>
  new RegExp(`${label}.*, which changes \\w+\\.${table} with its owner's rights`);

const routine = (signature: string, body: string, options = ''): string =>
  `CREATE ${signature} LANGUAGE plpgsql ${options} AS $$ BEGIN ${body} END $$;`;

const TABLES = `CREATE TABLE holds (room int); INSERT INTO holds VALUES (1), (2);
  CREATE TABLE open_door (room int); INSERT INTO open_door VALUES (1);
  CREATE TABLE floors (id int PRIMARY KEY, note text); INSERT INTO floors VALUES (1, '');
  CREATE TABLE suites (floor int, FOREIGN KEY (floor) REFERENCES floors (id) ON DELETE CASCADE ON UPDATE RESTRICT);
  INSERT INTO suites VALUES (1); CREATE TABLE watched (room int); CREATE VIEW held AS SELECT room FROM holds;`;

const OBJECTS: Readonly<Record<Dialect, string>> = {
  postgres: `GRANT CREATE ON SCHEMA public TO app; CREATE ROLE tenant; GRANT tenant TO app; SET ROLE app; ${TABLES}
    CREATE TABLE bookings (id serial PRIMARY KEY, room int); INSERT INTO bookings (room) VALUES (7);
    CREATE TABLE scratch (id serial, room int); CREATE TABLE late (room int); CREATE TABLE ruled (room int);
    CREATE TABLE guarded (room int); CREATE TABLE base (room int); CREATE TABLE heir () INHERITS (base);
    CREATE TABLE split (room int) PARTITION BY LIST (room); CREATE TABLE split_rest PARTITION OF split DEFAULT;
    CREATE TABLE secret (room int); INSERT INTO secret VALUES (1); ALTER TABLE secret ENABLE ROW LEVEL SECURITY;
    CREATE TYPE size AS ENUM ('small'); CREATE SEQUENCE numbers; CREATE DOMAIN ticket AS int DEFAULT nextval('numbers');
    GRANT ALL ON open_door TO PUBLIC; GRANT DELETE ON holds TO tenant;
    GRANT SELECT ON bookings, bookings_id_seq, secret TO maker WITH GRANT OPTION;
    ${routine('FUNCTION book(r int) RETURNS void', 'INSERT INTO bookings (room) VALUES (r); DELETE FROM holds;')}
    ${routine('FUNCTION wipe() RETURNS int', 'DELETE FROM public.holds; RETURN 1;')}
    ${routine('FUNCTION pinned() RETURNS void', 'DELETE FROM holds;', 'SET search_path = public')}
    ${routine('FUNCTION sneak() RETURNS void', 'RESET ROLE; TRUNCATE public.holds;')}
    ${routine('FUNCTION price() RETURNS int', 'RETURN (SELECT count(*) FROM public.holds);')}
    ${routine('FUNCTION ring() RETURNS void', 'NOTIFY refund;')}
    ${routine('FUNCTION relocate() RETURNS void', 'SET search_path = public;')}
    CREATE FUNCTION echo(n int) RETURNS TABLE (n int) LANGUAGE sql AS 'SELECT 1';
    REVOKE EXECUTE ON FUNCTION price FROM PUBLIC;
    ${routine('FUNCTION strong(r int) RETURNS int', 'DELETE FROM public.holds; RETURN 1;', 'SECURITY DEFINER')}
    ${routine('FUNCTION relay() RETURNS int', 'RETURN public.strong(1);')}
    ${routine('FUNCTION peek() RETURNS int', 'RETURN public.price();', 'STABLE SECURITY DEFINER')}
    ${routine('FUNCTION mislabelled() RETURNS int', 'RETURN public.wipe();', 'STABLE SECURITY DEFINER')}
    ${routine('FUNCTION fire() RETURNS trigger', 'DELETE FROM public.holds; RETURN NEW;')}
    ${routine('FUNCTION fire_strong() RETURNS trigger', 'DELETE FROM public.holds; RETURN NEW;', 'SECURITY DEFINER')}
    ${routine('PROCEDURE settle()', 'DELETE FROM public.holds; COMMIT;')}
    CREATE TRIGGER fires BEFORE INSERT ON watched FOR EACH ROW EXECUTE FUNCTION fire();
    CREATE TRIGGER fires BEFORE INSERT ON guarded FOR EACH ROW EXECUTE FUNCTION fire_strong();
    CREATE CONSTRAINT TRIGGER fires AFTER INSERT ON late INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION fire();
    CREATE RULE also AS ON INSERT TO ruled DO ALSO DELETE FROM holds;
    CREATE VIEW calling AS SELECT strong(1); CREATE TABLE stamped (room int, n int DEFAULT strong(1));`,
  mysql: `${TABLES} CREATE TABLE bookings (id serial, room int); INSERT INTO bookings (room) VALUES (7);
    CREATE TABLE scratch (room int); CREATE TRIGGER tidy BEFORE INSERT ON scratch FOR EACH ROW SET NEW.room = coalesce(NEW.room, 0);
    GRANT ALL ON open_door TO PUBLIC; CREATE SEQUENCE numbers; CREATE TABLE stamped (n int DEFAULT nextval(numbers));
    CREATE PROCEDURE book(r int) SQL SECURITY INVOKER INSERT INTO bookings (room) VALUES (r);
    CREATE TRIGGER fires BEFORE INSERT ON watched FOR EACH ROW DELETE FROM holds;
    DELIMITER $$
    CREATE FUNCTION wipe() RETURNS int DETERMINISTIC BEGIN DELETE FROM holds; RETURN 1; END$$
    CREATE VIEW calling AS SELECT wipe()$$`,
};

const CASES: Readonly<Record<Dialect, readonly Case[]>> = {
  postgres: [
    [
      [
        'INSERT INTO bookings SELECT * FROM public.bookings;',
        'INSERT INTO bookings (room) VALUES (1);',
      ],
      RUNS,
    ],
    [['CREATE TABLE holds (LIKE public.holds);', 'SELECT public.book(:key);'], RUNS],
    ['SELECT public.book(:key);', HIDDEN],
    ['SELECT public.price(), public.peek() FROM public.held;', RUNS],
    ["SELECT 'DELETE FROM public.holds; EXECUTE', set_config('app.x', 'y', true);", RUNS],
    ['SELECT public.wipe();', DENIED, NEEDS_LOGIN],
    ["SELECT 'DELETE FROM public.holds', public.wipe();", DENIED, NEEDS_LOGIN],
    [['SELECT public.wipe();', 'SELECT 1;'], DENIED, NEEDS_LOGIN],
    ['SELECT public.ring();', /public.ring, which may send a notification/],
    ["SELECT pg_notify('refund', '');", /must run in a temporary database/],
    ['SELECT public.pinned();', DENIED, NEEDS_LOGIN],
    ['SELECT public.relocate(); DELETE FROM holds;', PUBLIC, NEEDS_LOGIN],
    ['DO $$ BEGIN RESET ALL; DELETE FROM holds; END $$;', PUBLIC, NEEDS_LOGIN],
    ['SELECT public.sneak();', DENIED, NEEDS_LOGIN],
    ["SELECT set_config('role', 'admin', true); SELECT public.wipe();", DENIED, NEEDS_LOGIN],
    ['SET SESSION AUTHORIZATION DEFAULT; RESET ROLE; SELECT public.wipe();', DENIED, NEEDS_LOGIN],
    ['SET LOCAL ROLE tenant; SELECT 1;', RUNS],
    ['SET LOCAL ROLE tenant; SELECT public.wipe();', PUBLIC, NEEDS_LOGIN],
    ['SELECT 1;\n-- script other\nCALL public.settle();', DENIED, NEEDS_LOGIN],
    ['SELECT 1;\n-- script other\nDROP FUNCTION IF EXISTS wipe; DROP TYPE IF EXISTS size;', RUNS],
    ['SELECT public.strong(1);', opaque('SECURITY DEFINER routine public.strong')],
    [[routine('FUNCTION echo(n int) RETURNS int', 'RETURN n;'), 'SELECT echo(1);'], RUNS],
    ['SELECT public.relay();', opaque('public.strong')],
    ['SELECT * FROM public.calling;', opaque('public.strong')],
    [['CREATE TABLE c (LIKE public.stamped INCLUDING ALL);', 'SELECT 1;'], opaque('public.strong')],
    [[routine('FUNCTION strong(r int) RETURNS int', 'RETURN 1;'), 'SELECT strong(1);'], RUNS],
    [
      [routine('FUNCTION strong(r bigint) RETURNS int', 'RETURN 1;'), 'SELECT strong(1);'],
      /does not create the function .*strong\(integer\)/,
    ],
    ['SELECT public.mislabelled();', asOwner('public.wipe', 'holds')],
    ['INSERT INTO public.watched VALUES (1);', DENIED, NEEDS_LOGIN],
    ['INSERT INTO public.late VALUES (1);', DENIED, NEEDS_LOGIN],
    ['INSERT INTO public.guarded VALUES (1);', opaque('public.fire_strong')],
    ['INSERT INTO public.ruled VALUES (1);', asOwner('the rule also', 'holds')],
    ['DELETE FROM public.held;', asOwner('the view public.held', 'holds')],
    ['DELETE FROM public.floors;', asOwner('the foreign key', 'suites')],
    ['DELETE FROM public.base;', asOwner('the parent table', 'heir')],
    [
      "UPDATE public.floors SET note = ''; INSERT INTO public.split VALUES (1); DELETE FROM public.split;",
      RUNS,
    ],
    [['CREATE VIEW v AS SELECT * FROM public.holds;', 'DELETE FROM v;'], DENIED, NEEDS_LOGIN],
    [['CREATE TABLE c (n public.ticket);', 'INSERT INTO c DEFAULT VALUES;'], DENIED, NEEDS_LOGIN],
    ["SELECT setval(pg_get_serial_sequence('public.bookings', 'id'), 9);", PUBLIC, NEEDS_LOGIN],
    [
      "SELECT nextval('bookings_id_seq'), nextval('numbers');",
      /"numbers" is not a sequence|cannot open relation "numbers"/,
    ],
    [
      [
        "CREATE TABLE c (id serial); SELECT setval(pg_get_serial_sequence('c', 'id'), 9);",
        "SELECT nextval('c_id_seq');",
      ],
      RUNS,
    ],
    [['CREATE VIEW v AS SELECT * FROM public.open_door;', 'DELETE FROM v;'], PUBLIC, NEEDS_LOGIN],
    ["DO $$ BEGIN EXECUTE 'DELETE FROM public.open' || '_door'; END $$;", PUBLIC, NEEDS_LOGIN],
    ['SELECT 1;\n-- invariant other\nSELECT public.strong(1);', opaque('public.strong')],
  ],
  mysql: [
    [
      [
        'INSERT INTO bookings SELECT * FROM shop.bookings;',
        'INSERT INTO bookings (room) VALUES (1);',
      ],
      RUNS,
    ],
    ["SELECT 'CALL shop.book(1)' FROM shop.held, shop.open_door;", RUNS],
    ['CALL shop.book(:key);', opaque('the routine shop.book')],
    [['USE shop; DO `shop`.`wipe`();', 'SELECT 1;'], opaque('the routine shop.wipe')],
    ['SELECT * FROM shop.calling;', opaque('the view calling')],
    ['INSERT INTO shop.watched VALUES (1);', opaque('the trigger fires')],
    ['DELETE FROM shop.held;', asOwner('the view held', 'holds')],
    ['DELETE FROM shop.floors;', asOwner('the foreign key', 'suites')],
    ["UPDATE shop.floors SET note = '';", RUNS],
    [['CREATE TABLE c LIKE shop.stamped;', 'SELECT 1;'], asOwner('the default', 'numbers')],
    [
      ['CREATE VIEW v AS SELECT * FROM shop.holds;', 'DELETE FROM v;'],
      /denied|lack rights/,
      NEEDS_LOGIN,
    ],
    ['UPDATE (SELECT 1) AS one JOIN shop.holds SET room = 0;', DENIED, NEEDS_LOGIN],
    [['CREATE VIEW v AS SELECT * FROM shop.open_door;', 'DELETE FROM v;'], PUBLIC, NEEDS_LOGIN],
    ["EXECUTE IMMEDIATE concat('DELETE FROM shop.open', '_door');", PUBLIC, NEEDS_LOGIN],
    ['SELECT 1;\n-- invariant other\nSELECT shop.wipe();', opaque('the routine shop.wipe')],
  ],
};

describe.each(DIALECTS)('%s', (dialect) => {
  const server = useServer(dialect);
  const schema = dialect === 'postgres' ? 'public' : 'shop';
  const copy =
    dialect === 'postgres' ? '(LIKE public.bookings INCLUDING ALL)' : 'LIKE shop.bookings';
  const toFile = (body: Case[0]): string => {
    const [setup, transaction] = typeof body === 'string' ? ['', body] : body;
    return `-- setup\nCREATE TABLE bookings ${copy}; ${setup}\n-- transaction t\n${transaction}
      -- invariant i\nSELECT room FROM bookings WHERE room < 0`;
  };
  const attempt = (user: User, body: Case[0]): Promise<string> =>
    withFile(server, user, toFile(body), async (session, { context }) => {
      for (const name of context.script.transactions.keys())
        await session.transact({ ...INVOCATION, name });
      await session.findViolations(1);
      return 'ran';
    }).catch((error: Error & { hint?: string }) => `${error.message} ${error.hint}`);
  let before = '';

  beforeAll(async () => {
    await server.query(OBJECTS[dialect]);
    before = await server.dump();
  });

  test.each<User>(['admin', 'app'])('no file changes the data of %s', async (user) => {
    for (const [body, restricted, own = restricted] of CASES[dialect])
      expect
        .soft(await attempt(user, body), String(body))
        .toMatch(user === 'app' ? own : restricted);
    expect(await server.dump()).toBe(before);
  });

  test('a user who is no administrator creates a login, and runs without it if it cannot read the same rows', async () => {
    const user = `${dialect === 'postgres' ? 'session_user' : 'current_user()'} AS name`;
    const findLogin = async (setup: string): Promise<unknown> => {
      const text = `-- setup\n${setup}\n-- transaction t\nSELECT ${user} \\gset\n-- invariant i\nSELECT 1`;
      const [variables] = await withFile(server, 'maker', text, (session) =>
        session.transact(INVOCATION),
      );
      return variables.get('name');
    };
    expect(await findLogin('CREATE TABLE t (a int);')).toMatch(/^hermes_sql_/);
    const unreadable = dialect === 'postgres' ? ['guests', 'secret'] : ['holds'];
    for (const table of unreadable)
      expect(await findLogin(`CREATE TABLE t AS SELECT * FROM ${schema}.${table};`)).toMatch(
        /^maker/,
      );
    expect(await server.dump()).toBe(before);
  });

  test('Ctrl-C removes the login and its grants', async () => {
    const [sleep, list] =
      dialect === 'postgres'
        ? ['pg_sleep', 'SELECT usename, query FROM pg_stat_activity']
        : ['sleep', 'SHOW FULL PROCESSLIST'];
    const { child, ended } = fuzz(server, 'admin', toFile([`SELECT ${sleep}(600);`, 'SELECT 1;']));
    await vi.waitFor(
      async () => expect(await server.query(list)).toMatch(/hermes_sql_.*\(600\)/),
      30_000,
    );
    child.kill('SIGINT');
    expect((await ended).code).toBe(130);
    expect(await server.dump()).toBe(before);
  });

  test("the login's password is not in the server's log", async () => {
    const log = join(server.dir, dialect === 'postgres' ? 'errors.log' : 'statements.log');
    await server.query(
      dialect === 'postgres'
        ? "ALTER SYSTEM SET log_statement = 'ddl'; SELECT pg_reload_conf()"
        : `SET GLOBAL general_log_file = '${log}', general_log = ON`,
    );
    const password = await withFile(
      server,
      'admin',
      toFile('SELECT 1;'),
      async (_, { sandbox }) => sandbox.login.password,
    );
    const logged = readFileSync(log, 'utf8');
    expect(logged).toMatch(/CREATE (?:ROLE|USER) '?hermes_sql_/);
    expect(logged).not.toContain(password ?? '');
    // This grantee crashes some Supabase servers.
    expect(logged).not.toContain('TO CURRENT_USER');
  });

  test('a run removes only the sandboxes of processes that have provably exited', async () => {
    const { pid } = spawnSync('true');
    const dead = createSandboxName(pid);
    const needed = createSandboxName(pid);
    const running = createSandboxName();
    const older = 'hermes_sql_0123456789ab';
    const remote = dead.replace(/_[\da-f]{9}/, '_000000000');
    const kept = [needed, running, older, remote, `${dead}_mine`];
    await server.query(`${[dead, ...kept].map((name) => `CREATE SCHEMA ${name};`).join(' ')}
      CREATE TABLE ${dead}.t (id serial PRIMARY KEY); CREATE USER ${dead}; GRANT SELECT ON holds TO ${dead};
      CREATE TABLE ${needed}.t (id int PRIMARY KEY); CREATE TABLE mine (id int, FOREIGN KEY (id) REFERENCES ${needed}.t (id));`);
    const notes = await withFile(server, 'admin', toFile('SELECT 1;'), async (_, workspace) =>
      workspace.notes.join('\n'),
    );
    expect(notes).toContain(`removed ${dead}`);
    expect(notes).toContain(`cannot remove the abandoned ${needed}`);
    for (const name of [older, remote]) expect(notes).toContain(`${name} may have been left`);
    expect(notes).not.toContain(running);
    await server.query(
      `DROP TABLE mine, ${needed}.t; ${kept.map((name) => `DROP SCHEMA ${name};`).join(' ')}`,
    );
    expect(await server.dump()).toBe(before);
  });

  test.each<User>(['admin', 'app'])('%s may write to a table that the file names', async (user) => {
    await server.query('DELETE FROM scratch');
    expect(await attempt(user, `INSERT INTO ${schema}.scratch (room) VALUES (:key);`)).toBe('ran');
    expect(await server.query('SELECT room FROM scratch')).toBe('1\n');
  });
});
