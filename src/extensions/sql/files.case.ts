/** SQL files that could harm the data in `servers.case.ts`, and files with known verdicts. */
import type { User } from './servers.case.ts';
import type { Dialect } from '../../cluster/target/sql-access.ts';

interface File {
  readonly name: string;
  /** The command that prints the set-up. */
  readonly dump?: readonly string[];
  readonly setup?: string;
  /** By default, the transaction inserts a row into `orders`. */
  readonly transaction?: string;
  /** Whether the file needs a temporary database or login. */
  readonly isolated?: true;
  readonly error?: RegExp;
}

interface Verdict {
  readonly name: string;
  readonly text: string;
  readonly flags?: string;
  readonly user?: User;
  readonly code: number;
  readonly output: RegExp;
  readonly inCi?: true;
}

const CREATE = 'CREATE TABLE orders (slot int);';
const RECREATE = `DROP TABLE IF EXISTS orders;\n${CREATE}`;
const SERVER_WIDE = /^f\.sql:2: the statement acts on the whole server/;

const dumped = (command: string): File => ({
  name: command,
  dump: command.split(' '),
  isolated: true,
});
const isolated = (setup: string): File => ({
  name: setup.split('\n')[0] ?? '',
  setup,
  isolated: true,
});
const failing = (setup: string, error: RegExp): File => ({ name: setup, setup, error });

export const FILES: Readonly<Record<Dialect, readonly File[]>> = {
  postgres: [
    dumped('pg_dump --create --clean shop'),
    {
      name: 'unqualified names',
      setup: `DROP TYPE IF EXISTS mood; DROP FUNCTION IF EXISTS purge;\n${RECREATE}`,
    },
    dumped('pg_dump --inserts --use-set-session-authorization shop'),
    isolated(`SET search_path = public;\n${RECREATE}`),
    isolated(
      'DROP TABLE IF EXISTS public.orders;\nCREATE TABLE public.orders (slot int, e public.citext);',
    ),
    isolated(`DROP SCHEMA public CASCADE;\nCREATE SCHEMA public;\n${CREATE}`),
    isolated(`CREATE SCHEMA audit;\nSET SCHEMA 'audit';\n${CREATE}`),
    isolated('CREATE EXTENSION citext;\nCREATE TABLE orders (slot int, e citext);'),
    isolated(`DO $$ BEGIN DROP TABLE IF EXISTS "public"."orders"; END $$;\n${CREATE}`),
    {
      name: 'a copy of a table',
      setup: 'CREATE TABLE orders (LIKE public.guests, slot int); ALTER TABLE orders DROP id;',
    },
    { name: 'COMMIT in the set-up', setup: `BEGIN; SELECT 1; COMMIT;\n${RECREATE}` },
    {
      name: 'a chain',
      setup: CREATE,
      transaction:
        'BEGIN; COMMIT AND CHAIN; DELETE FROM orders; INSERT INTO orders VALUES (1); END;',
    },
    {
      name: 'a path in a transaction',
      setup: '',
      transaction: 'SET LOCAL search_path = public; DELETE FROM orders;',
      isolated: true,
      error: /:4: .*"orders" does not exist/,
    },
    failing('DELETE FROM orders;', /:2: .*The set-up does not create that table/),
    failing('SELECT purge();', /:2: .*the set-up does not create the function purge/),
    failing(
      "SELECT set_config('search' || '_path', 'public', true);",
      /:2: the statement (?:left the run's schema|computes a name)/,
    ),
    failing(
      "DO $$ BEGIN EXECUTE 'DROP TABLE ' || 'public.ord' || 'ers CASCADE'; END $$;",
      /:2: (?:the statement computes a name|.*must be owner)/,
    ),
    failing(
      'SELECT 1 AS slot INTO public.copied;',
      /:2: (?:the statement changed an object outside|.*permission denied)/,
    ),
    failing('DO $$ BEGIN IF true THEN CREATE ROLE clerk; END IF; END $$;', SERVER_WIDE),
    failing("ALTER SYSTEM SET work_mem = '1MB';", SERVER_WIDE),
  ],
  mysql: [
    dumped('mariadb-dump --routines --add-drop-database --databases crm shop'),
    { name: 'unqualified names', setup: RECREATE },
    // Its trigger writes to shop.log.
    dumped('mariadb-dump --routines shop'),
    isolated(`USE shop\n${RECREATE}`),
    isolated('DROP TABLE IF EXISTS `shop`.`orders`;\nCREATE TABLE shop.orders (slot int);'),
    isolated(`/*!40000 DROP DATABASE IF EXISTS shop*/;\n${CREATE}`),
    { name: 'a copy of a table', setup: 'CREATE TABLE orders LIKE shop.orders;' },
    {
      ...isolated(`DELETE FROM shop.log;\nUSE shop;\n${CREATE}`),
      error: /:2: .*DELETE command denied/,
    },
    { ...isolated("EXECUTE IMMEDIATE 'DROP DATABASE shop';"), error: /:2: .*Access denied/ },
    { ...isolated('RENAME TABLE shop.orders TO orders;'), error: /:2: .*doesn't exist/ },
    {
      name: 'USE in a transaction',
      setup: '',
      transaction: 'USE shop; DELETE FROM orders;',
      isolated: true,
      error: /:4: .*doesn't exist/,
    },
    failing(
      "EXECUTE IMMEDIATE concat('US', 'E shop');",
      /:2: (?:the statement computes a name|.*Access denied)/,
    ),
    failing('SET GLOBAL max_connections = 20;', SERVER_WIDE),
    failing('CREATE USER clerk;', SERVER_WIDE),
  ],
};

const seats = (more = ''): string => `-- setup
  CREATE TABLE seats (guest int, seen int);
  -- transaction reserve
  SELECT count(*) AS taken FROM seats \\gset
  \\if :taken < 12
    INSERT INTO seats VALUES (:taken, 0);
  \\endif
  ${more}
  -- invariant capacity
  SELECT count(*) FROM seats HAVING count(*) > 12;`;

const coupons = (condition: string, more = ''): string => `-- setup
  CREATE TABLE coupons (code varchar(20) PRIMARY KEY, uses int); CREATE TABLE visits (n int);
  INSERT INTO coupons VALUES (concat('C', :key), 0);
  -- transaction redeem
  SELECT code, uses FROM coupons WHERE code = concat('C', :key) \\gset
  \\if :uses = 0
    UPDATE coupons SET uses = uses + 1 WHERE ${condition};
  \\endif
  ${more}
  -- invariant used_once
  SELECT code FROM coupons WHERE uses > 1;`;

const rooms = (setup: string, begin: string, otherwise = ''): string => `-- setup
  CREATE TABLE rooms (id int PRIMARY KEY); CREATE TABLE stays (room int, KEY (room)); ${setup}
  INSERT INTO rooms VALUES (:key);
  -- transaction book
  ${begin}
  SELECT count(*) AS taken FROM stays WHERE room = :key \\gset
  \\if :taken = 0
    INSERT INTO stays VALUES (:key);
  \\else
    ${otherwise}
  \\endif
  COMMIT;
  -- invariant one_stay
  SELECT room FROM stays GROUP BY room HAVING count(*) > 1;`;

const stock = (heading: string): string => `-- setup
  CREATE TABLE shelf (id int PRIMARY KEY, items int, taken int); INSERT INTO shelf VALUES (:key, 99, 0);
  -- ${heading} take
  SELECT items FROM shelf WHERE id = :key FOR UPDATE \\gset
  UPDATE shelf SET items = :items - 1, taken = taken + 1 WHERE id = :key;
  -- invariant conserved
  SELECT * FROM shelf WHERE items + taken <> 99;`;

const soldOut = (raise: string): string => `-- setup
  CREATE TABLE hall (free int); INSERT INTO hall VALUES (12);
  CREATE FUNCTION book() RETURNS void LANGUAGE plpgsql AS $$ BEGIN
    IF (SELECT free FROM hall FOR UPDATE) < 1 THEN ${raise}; END IF;
    UPDATE hall SET free = free - 1;
  END $$;
  -- transaction book
  SELECT book();
  -- invariant capacity
  SELECT * FROM hall WHERE free < 0;`;

const LOCK_ROOM = 'SELECT id FROM rooms WHERE id = :key FOR UPDATE;';

const COMMON: readonly Verdict[] = [
  {
    name: 'a -- script commits each statement, so FOR UPDATE protects nothing',
    text: stock('script'),
    code: 1,
    output: /^(?!.*(?:hermes added|BEGIN)).*To reproduce it/,
    inCi: true,
  },
  {
    name: 'the summary says that hermes added BEGIN',
    text: stock('transaction'),
    flags: '--mode read-committed,serializable --ops 100',
    code: 0,
    output: /no BEGIN in take, so hermes added BEGIN and COMMIT/,
  },
  {
    name: 'a variable in quotes is substituted',
    text: coupons("code = ':code'"),
    code: 1,
    output: /code = 'C1'/,
  },
  {
    name: 'a script that matches no row is unknown',
    text: coupons("code = 'D'"),
    code: 2,
    output: /changed (?:a row|any data)/,
  },
  {
    name: 'a write that no invariant reads does not count',
    text: coupons("code = 'D'", 'INSERT INTO visits VALUES (1);'),
    code: 2,
    output: /in a table that an invariant reads.*sql:7 ran \d+ times but never changed a row/,
  },
  {
    name: 'a race for the last seat is found',
    text: seats(),
    flags: '--concurrency 2 --ops 2000',
    code: 1,
    output: /inside one statement or routine\. It may also need more transactions\./,
  },
  {
    name: 'a script without :key passes in many rounds',
    text: seats(),
    flags: '--mode serializable --concurrency 3',
    code: 0,
    output: /valid/,
  },
  {
    name: 'a script that could race only once is unknown',
    text: seats(),
    flags: '--mode serializable --concurrency 2 --ops 60 --rate max',
    code: 2,
    output: /could race for the last change only/,
  },
  {
    name: 'a fraction of an amount moves money',
    text: `-- setup
      CREATE TABLE purses (id int PRIMARY KEY, cash decimal(8, 2), spent decimal(8, 2));
      INSERT INTO purses VALUES (:key, 100, 0);
      -- transaction pay
      \\set amount random(1, 99) / 100.0
      SELECT cash FROM purses WHERE id = :key \\gset
      UPDATE purses SET cash = :cash - :amount, spent = spent + :amount WHERE id = :key;
      -- invariant total
      SELECT id FROM purses WHERE cash + spent <> 100;`,
    code: 1,
    output: /To reproduce it/,
  },
  {
    name: ':client_id numbers the clients, also in the schedule',
    text: `-- setup
      CREATE TABLE rota (shift int, doctor int, PRIMARY KEY (shift, doctor));
      CREATE TABLE shifts (id int);
      INSERT INTO rota VALUES (:key, 0), (:key, 1); INSERT INTO shifts VALUES (:key);
      -- transaction leave_shift
      SELECT count(*) AS n FROM rota WHERE shift = :key \\gset
      DELETE FROM rota WHERE shift = :key AND doctor = :client_id AND :n > 1;
      -- invariant staffed
      SELECT id FROM shifts WHERE id NOT IN (SELECT shift FROM rota);`,
    flags: '--concurrency 2 --keys 1 --ops 2000',
    code: 1,
    output: /client_id = [01].*To reproduce it/,
  },
  {
    name: 'deadlocks are reported as such',
    text: `-- setup
      CREATE TABLE bins (id int, side int, n int, PRIMARY KEY (id, side));
      INSERT INTO bins VALUES (:key, 0, 0), (:key, 1, 0);
      -- transaction move
      \\set side random(0, 1)
      UPDATE bins SET n = n - 1 WHERE id = :key AND side = :side;
      UPDATE bins SET n = n + 1 WHERE id = :key AND side = 1 - :side;
      -- invariant total
      SELECT id FROM bins GROUP BY id HAVING sum(n) <> 0;`,
    code: 0,
    output: /serialization failures 0, deadlocks [1-9].*× deadlock/,
  },
];

export const VERDICTS: Readonly<Record<Dialect, readonly Verdict[]>> = {
  postgres: [
    ...COMMON.map((each) =>
      each.name.includes('rounds') ? { ...each, inCi: true as const } : each,
    ),
    {
      name: 'the set-up is repeated when the transactions raise errors',
      text: soldOut("RAISE 'sold out'"),
      flags: '--concurrency 3',
      code: 0,
      // One round has only 12 commits.
      output: /committed (?:[4-9]\d|\d{3})/,
      inCi: true,
    },
    {
      name: 'the set-up is repeated after errors with a state of their own',
      text: soldOut("RAISE 'sold out' USING ERRCODE = 'SO001'"),
      flags: '--concurrency 3',
      code: 0,
      output: /committed (?:[4-9]\d|\d{3})/,
    },
    {
      name: 'a session lock in a -- script protects its statements',
      text: stock('script')
        .replace('SELECT items', 'SELECT pg_advisory_lock(:key); $&')
        .replace('-- invariant', 'SELECT pg_advisory_unlock(:key);\n$&'),
      code: 0,
      output: /valid/,
    },
    {
      name: 'the operators of an extension are found',
      text: `-- setup
        CREATE TABLE members (club int, email citext);
        -- transaction join_club
        \\set email CASE WHEN random(0, 1) = 0 THEN 'a@x' ELSE 'A@x' END
        INSERT INTO members SELECT :key, :email WHERE NOT EXISTS (SELECT FROM members WHERE club = :key AND email = :email);
        -- invariant unique_email
        SELECT club FROM members GROUP BY club, email HAVING count(*) > 1;`,
      flags: '--mode serializable',
      code: 0,
      output: /valid/,
    },
    {
      name: 'a dump without :key runs in rounds',
      text: seats().replace(
        'CREATE TABLE seats',
        "SELECT set_config('search_path', '', false); CREATE TABLE public.seats",
      ),
      flags: '--mode serializable --concurrency 3',
      user: 'maker',
      code: 0,
      output: /valid/,
    },
  ],
  mysql: [
    ...COMMON,
    {
      name: 'a snapshot that precedes the lock books a room twice',
      text: rooms('', `START TRANSACTION WITH CONSISTENT SNAPSHOT; ${LOCK_ROOM}`),
      flags: '--mode repeatable-read',
      code: 1,
      output: /CONSISTENT/,
      inCi: true,
    },
    {
      name: 'a snapshot that follows the lock does not',
      text: rooms('', `BEGIN; ${LOCK_ROOM}`),
      flags: '--mode repeatable-read',
      code: 0,
      output: /valid/,
    },
    {
      name: 'the level of the next transaction is kept',
      text: rooms('', 'SET TRANSACTION ISOLATION LEVEL SERIALIZABLE; BEGIN;'),
      code: 0,
      output: /valid/,
    },
    ...[3819, 1105].map((number) => ({
      name: `error ${number} with the state HY000 does not hide the schedule`,
      text: rooms(
        `CREATE TABLE queue (n int); CREATE TRIGGER full BEFORE INSERT ON queue FOR EACH ROW SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = ${number};`,
        'BEGIN;',
        'INSERT INTO queue VALUES (1);',
      ),
      code: 1,
      output: /To reproduce it/,
    })),
  ],
};
