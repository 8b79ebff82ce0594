/** Checks that a sandbox has the level, the foreign keys, the triggers, the policies and the settings of production. */
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { start } from '../../cli/start.case.ts';
import type { Dialect } from '../../cluster/target/sql-access.ts';
import { DIALECTS, fuzz, INVOCATION, withFile } from './run-file.case.ts';
import { type User, useServer } from './servers.case.ts';

/** `COPY t` in a set-up stands for the dialect's LIKE. The outcome is the omissions, an error, or the rows of the query. */
type Case = readonly [
  setup: string,
  transaction: string,
  query: string,
  outcome: RegExp,
  user?: User,
];

const TABLES = `CREATE TABLE teams (id int PRIMARY KEY); CREATE TABLE seats (free int); INSERT INTO seats VALUES (9);
  CREATE TABLE members (team int, age int, CONSTRAINT belongs FOREIGN KEY (team) REFERENCES teams (id) ON DELETE CASCADE);
  CREATE TABLE alarms (id int); CREATE TABLE tickets (code int, price int, CONSTRAINT one_code UNIQUE (code), CONSTRAINT paid CHECK (price > 0));
  CREATE TABLE lots (size int CHECK (size > 0), age int, twice int GENERATED ALWAYS AS (2 * age) STORED); CREATE TABLE tasks (id serial, note int);`;
const trigger = (name: string, event: string, body: string): string =>
  `CREATE FUNCTION ${name}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; RETURN NULL; END $$;
  CREATE TRIGGER ${name} AFTER ${event} FOR EACH ROW EXECUTE FUNCTION ${name}();`;
const ROOMS = `CREATE TABLE rooms (tenant int); ALTER TABLE rooms OWNER TO admin; ALTER TABLE rooms ENABLE ROW LEVEL SECURITY;
  CREATE POLICY own ON rooms TO app, maker USING (tenant = current_setting('app.tenant')::int);
  CREATE POLICY every ON rooms TO pg_monitor USING (true);`;
const OBJECTS: Readonly<Record<Dialect, string>> = {
  postgres: `${TABLES} ${ROOMS} ${trigger('vacate', 'DELETE ON members', 'UPDATE seats SET free = free + 1')}
    ${trigger('ring', 'INSERT ON alarms', "PERFORM pg_notify('a', '')")} ${trigger('shout', 'UPDATE ON alarms', 'NOTIFY a')}
    ${trigger('compute', 'DELETE ON alarms', "EXECUTE 'DELETE FROM public.seats'")}
    CREATE EXTENSION moddatetime; CREATE TABLE posts (at timestamp);
    CREATE TRIGGER touch BEFORE UPDATE ON posts FOR EACH ROW EXECUTE FUNCTION moddatetime(at);
    ${trigger('occupy', 'UPDATE ON posts', 'UPDATE seats SET free = 5')} ALTER FUNCTION occupy SET search_path = public, pg_temp;
    ${trigger('archive', 'DELETE ON posts', 'DELETE FROM seats')} ALTER FUNCTION archive SET search_path = audit;
    SET search_path = audit; ${trigger('occupy', 'UPDATE ON log', 'NULL')} RESET search_path;
    CREATE TABLE days (day int PRIMARY KEY CHECK (day > 0) REFERENCES teams) PARTITION BY LIST (day);
    CREATE TABLE other_days PARTITION OF days DEFAULT; ${trigger('idle', 'DELETE ON days', 'NULL')}
    CREATE TABLE stays (day int) PARTITION BY LIST (day); CREATE TABLE other_stays PARTITION OF stays (UNIQUE (day)) DEFAULT;
    CREATE TYPE phase AS ENUM ('open', 'paid'); CREATE TABLE bills (phase phase); CREATE TABLE payments (id int NOT NULL);
    ${trigger('settle', 'INSERT ON payments', "UPDATE bills SET phase = 'paid'")}
    CREATE FUNCTION has_seat() RETURNS bool LANGUAGE sql RETURN (SELECT count(*) > 0 FROM seats);
    CREATE FUNCTION is_even(int) RETURNS bool LANGUAGE sql AS 'SELECT $1 % 2 = 0';
    CREATE TABLE visits (id int CHECK (has_seat())); CREATE TABLE pairs (id int CHECK (is_even(id)));
    GRANT SELECT ON ALL TABLES IN SCHEMA public TO app, maker WITH GRANT OPTION;
    ALTER DATABASE shop SET timezone = 'Asia/Tokyo'; ALTER ROLE maker SET app.motto = 'a b\\c';
    ALTER DATABASE shop SET default_transaction_isolation = 'repeatable read';`,
  mysql: `${TABLES} CREATE TRIGGER vacate AFTER DELETE ON members FOR EACH ROW UPDATE seats SET free = free + 1;
    CREATE TRIGGER ring AFTER INSERT ON alarms FOR EACH ROW DO get_lock('a', 0);
    CREATE TRIGGER measure BEFORE UPDATE ON alarms FOR EACH ROW SET NEW.id = length('\\\\d''');
    GRANT SELECT ON crm.* TO app; SET GLOBAL TRANSACTION ISOLATION LEVEL READ COMMITTED;`,
};

const CLUB = `COPY teams; COPY members; COPY seats;
  INSERT INTO teams VALUES (1); INSERT INTO members VALUES (1, 1); INSERT INTO seats VALUES (0);`;
const SEATS = 'SELECT * FROM seats';
const TICKETS = 'CREATE TABLE tickets AS SELECT * FROM ORIGINAL.tickets;';
const LOTS = 'CREATE TABLE lots AS SELECT * FROM ORIGINAL.lots;';
const TASKS = 'CREATE TABLE tasks AS SELECT * FROM ORIGINAL.tasks;';
const BILL = "COPY bills; COPY payments; INSERT INTO bills VALUES ('open');";
const LOCK = 'SELECT pg_advisory_xact_lock(1)';
const DATABASE = 'SELECT current_database()';
const ONE = 'SELECT 1';
const ORDER = 'INSERT INTO orders (slot) VALUES (1)';
const SETTINGS = "SELECT current_setting('timezone'), current_setting('app.motto', true)";
const IN_DATABASE = 'SET search_path = public;';
const evict = (setup: string, outcome: RegExp, user: User, table = 'rooms'): Case => [
  `${setup} INSERT INTO rooms VALUES (:key), (2), (2);`,
  `SET LOCAL app.tenant = 1; DELETE FROM ${table}`,
  'SELECT count(*) FROM rooms',
  outcome,
  user,
];

const COMMON: readonly Case[] = [
  [CLUB, 'INSERT INTO members VALUES (2, 1)', ONE, /^23\d+ .*foreign key/],
  [CLUB, 'DELETE FROM teams', 'SELECT count(*) FROM members', /^0$/],
  [CLUB, 'DELETE FROM members', SEATS, /^1$/, 'app'],
  [`${CLUB} DELETE FROM teams;`, 'DELETE FROM teams', ONE, /key .?belongs.*the server responded/],
  ['COPY members;', 'UPDATE members SET team = 1', ONE, /key .?belongs.*does not copy \S+teams/],
  ['COPY members;', 'UPDATE members SET age = 1 WHERE team = 1', ONE, /^1$/],
  ['COPY members;', 'DELETE FROM members', ONE, /trigger vacate.*it uses \S*seats/],
  ['COPY orders;', ORDER, ONE, /trigger logs.*it uses \w+\.log/],
  ['COPY alarms;', 'INSERT INTO alarms VALUES (1)', ONE, /trigger ring.*(?:pg_notify|get_lock)/],
  ['COPY alarms; INSERT INTO alarms VALUES (1);', ONE, ONE, /set-up wrote .* trigger ring/],
  ['COPY alarms; INSERT INTO alarms VALUES (:key);', ONE, ONE, /ran without the trigger ring/],
  ['COPY alarms; INSERT INTO alarms SELECT * FROM ORIGINAL.alarms;', ONE, ONE, /^1$/],
  [`${CLUB} DELETE FROM members WHERE age <> :key + 1;`, ONE, SEATS, /^1$/],
  [TICKETS, 'INSERT INTO tickets VALUES (1, 1)', ONE, /constraint .?one_code/],
  [TICKETS, 'UPDATE tickets SET price = 1', ONE, /^[^,]*constraint .?paid[^,]*,[^,]*$/],
  [
    `${TICKETS} CREATE UNIQUE INDEX mine ON tickets (code);`,
    'UPDATE tickets SET code = 1',
    ONE,
    /^1$/,
  ],
  [LOTS, 'UPDATE lots SET size = 1', ONE, /^[^,]*constraint \S*size[^,]*,[^,]*$/],
  [LOTS, 'UPDATE lots SET age = 1', ONE, /^[^,]*expression of the column .?twice[^,]*,[^,]*$/],
  [TASKS, 'INSERT INTO tasks (note) VALUES (1)', ONE, /default of the column .?id/],
  [`${TASKS} INSERT INTO tasks (note) VALUES (1);`, ONE, ONE, /set-up wrote .* default/],
  [`${TASKS} INSERT INTO tasks (id) VALUES (:key);`, 'UPDATE tasks SET note = 1', ONE, /^1$/],
  ['COPY tickets;', 'INSERT INTO tickets VALUES (1, 1)', ONE, /^1$/],
];
const CASES: Readonly<Record<Dialect, readonly Case[]>> = {
  postgres: [
    [CLUB, 'DELETE FROM teams', SEATS, /^1$/],
    [`${CLUB} DROP TRIGGER IF EXISTS vacate ON members;`, 'DELETE FROM members', SEATS, /^0$/],
    [
      `${CLUB} CREATE TRIGGER mine AFTER DELETE ON members FOR EACH ROW EXECUTE FUNCTION public.vacate();`,
      'DELETE FROM members',
      SEATS,
      /^1$/,
    ],
    [
      `${CLUB} CREATE PROCEDURE expel() LANGUAGE sql AS 'DELETE FROM members';`,
      'CALL expel()',
      SEATS,
      /^1$/,
    ],
    ['COPY alarms;', 'UPDATE alarms SET id = 1', ONE, /trigger shout.*NOTIFY/],
    ['COPY alarms;', 'DELETE FROM alarms', ONE, /trigger compute.*computes/],
    [
      `${CLUB} COPY posts; INSERT INTO posts VALUES (NULL);`,
      'UPDATE posts SET at = NULL',
      'SELECT free FROM seats, posts WHERE at IS NOT NULL',
      /^5$/,
    ],
    ['COPY posts; COPY seats;', 'DELETE FROM posts', ONE, /trigger archive.*settings/],
    ['COPY days;', 'DELETE FROM days', ONE, /^1$/],
    ['COPY stays;', 'INSERT INTO stays VALUES (1)', ONE, /partitions.*other_stays has its own/],
    [
      'CREATE TABLE a (LIKE public.alarms); CREATE TABLE b AS (SELECT * FROM public.alarms);',
      'DELETE FROM b',
      ONE,
      /trigger compute/,
    ],
    evict(ROOMS.replace('tenant =', "user = 'maker' AND $&"), /user's name/, 'maker'),
    evict(
      ROOMS.replace('tenant =', "current_setting('app.current_user', true) IS NULL AND $&"),
      /^2$/,
      'maker',
    ),
    evict('COPY rooms;', /^2$/, 'app'),
    evict('COPY rooms;', /^2$/, 'maker'),
    evict('COPY rooms;', /^0$/, 'admin'),
    evict(IN_DATABASE + ROOMS, /^2$/, 'maker'),
    evict(ROOMS.replace('TO admin', 'TO maker'), /^0$/, 'maker'),
    evict(
      `${ROOMS} CREATE VIEW v AS TABLE rooms;`,
      /policies of rooms.*owner's rights/,
      'app',
      'v',
    ),
    ['', ONE, SETTINGS, /^Asia\/Tokyo,a b\\c$/, 'maker'],
    [IN_DATABASE, ONE, SETTINGS, /^Asia\/Tokyo,a b\\c$/, 'maker'],
    [`ALTER DATABASE crm SET "TimeZone" TO 'Europe/Oslo';`, ONE, SETTINGS, /^Europe\/Oslo,$/],
    ['', 'NOTIFY refund', DATABASE, /^hermes_sql_/],
    ['', LOCK, DATABASE, /^hermes_sql_/, 'maker'],
    ['', LOCK, DATABASE, /^shop$/, 'app'],
    ['COPY seats;', LOCK, DATABASE, /^shop$/],
    [BILL, 'INSERT INTO payments VALUES (1)', 'SELECT * FROM bills', /^paid$/],
    ['COPY visits; COPY seats;', 'INSERT INTO visits VALUES (1)', ONE, /has_seat.*public\.seats/],
    ['COPY pairs;', 'INSERT INTO pairs VALUES (2)', ONE, /^1$/],
    ['CREATE TABLE p AS TABLE public.payments;', 'INSERT INTO p VALUES (1)', ONE, /NOT NULL on id/],
  ],
  mysql: [
    [
      'COPY alarms; DROP TRIGGER IF EXISTS ring; INSERT INTO alarms VALUES (0);',
      'UPDATE alarms SET id = 1',
      'SELECT * FROM alarms',
      /^3$/,
    ],
    [`${CLUB} DROP TRIGGER IF EXISTS vacate;`, 'DELETE FROM members', SEATS, /^0$/],
    ['CREATE TABLE t LIKE crm.orders;', 'DELETE FROM t', ONE, /TRIGGER ON crm/, 'app'],
  ],
};

describe.each(DIALECTS)('%s', (dialect) => {
  const server = useServer(dialect);
  const like = dialect === 'postgres' ? '(LIKE public.$1 INCLUDING ALL)' : 'LIKE shop.$1';
  const original = dialect === 'postgres' ? 'public' : 'shop';
  const toFile = (setup: string, transaction: string, query: string): string =>
    `-- setup\n${setup.replaceAll(/COPY (\w+)/g, `CREATE TABLE $1 ${like}`).replace('ORIGINAL', original)}\n-- transaction t\n${transaction};\n-- invariant i\n${query}`;
  const runs = join(server.dir, 'runs');

  beforeAll(async () => {
    await server.query(OBJECTS[dialect]);
  });

  test('a transaction has its effect in production, or the omission is named', async () => {
    const before = await server.dump();
    for (const [setup, body, query, expected, user = 'admin'] of [...COMMON, ...CASES[dialect]]) {
      const text = toFile(setup, body, query);
      const outcome = await withFile(server, user, text, async (session, { supplement }) => {
        await session.prepareKey(1);
        await session.transact(INVOCATION);
        return (
          supplement.omissions.map(({ problem }) => problem).join() ||
          String((await session.findViolations(1))[0]?.[3])
        );
      }).catch((error: Error) => error.message);
      expect.soft(outcome, `${user}: ${text}`).toMatch(expected);
    }
    expect(await server.dump()).toBe(before);
  }, 300_000);

  test('an omission makes a violation or a pass unknown, also for hermes check', async () => {
    const query = `SELECT * FROM alarms WHERE ${dialect === 'postgres'}`;
    const text = toFile('COPY alarms;', 'INSERT INTO alarms VALUES (:key)', query);
    const run = await fuzz(server, 'admin', text, '--ops', '60', '--json').ended;
    const check = await start(['check', join(runs, 'latest'), '--json']).ended;
    for (const { code, stdout, stderr } of [run, check])
      expect([code, stdout], stderr).toEqual([
        2,
        expect.stringMatching(/the trigger ring.*(?:pg_|mysql)dump/),
      ]);
  });

  test("without --mode, a file runs at the server's level", async () => {
    const flags = ['--workload', 'examples/sql/booking.sql', '--store', runs, '--json'];
    const { code, stdout } = await start(['fuzz', '--address', server.url('app'), ...flags]).ended;
    const level = dialect === 'postgres' ? 'REPEATABLE READ' : 'READ COMMITTED';
    expect([code, stdout]).toEqual([1, expect.stringContaining(`${level}, the server's default`)]);
    expect(stdout).toContain(`ISOLATION LEVEL ${level}`);
  });
});
