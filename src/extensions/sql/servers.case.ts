/** Starts a PostgreSQL or MariaDB server with real accounts and some data of its own, for the tests of SQL workloads. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, vi } from 'vitest';
import mariadb from '../../../targets/mariadb.ts';
import postgres from '../../../targets/postgres.ts';
import { freePorts } from '../../cluster/ports.ts';
import type { NeededProgram } from '../../cluster/target/program.ts';
import { findProgram } from '../../cluster/target/find-program.ts';
import type { Dialect } from '../../cluster/target/sql-access.ts';

/** `app` has only the grants for a private schema, and `maker` also those for a temporary database and login. */
export type User = 'admin' | 'maker' | 'app';

export interface Server {
  readonly dialect: Dialect;
  readonly dir: string;
  url(user: User): string;
  /** Runs one of the vendor's programs as the administrator, on the database `shop`. */
  run(program: string, args: readonly string[], input?: string): Promise<string>;
  /** Runs statements in the vendor's client. */
  query(statements: string): Promise<string>;
  /** Returns everything on the server, including its accounts. */
  dump(): Promise<string>;
}

const SERVER_USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;
export const PROGRAMS: Readonly<Record<Dialect, string | undefined>> = {
  postgres: findProgram(postgres.needs?.[0] as NeededProgram),
  mysql: findProgram(mariadb.needs?.[0] as NeededProgram),
};

const DATA: Readonly<Record<Dialect, string>> = {
  postgres: `CREATE USER app; CREATE USER maker CREATEDB CREATEROLE; GRANT CREATE ON DATABASE shop TO app, maker;
    CREATE EXTENSION citext; CREATE EXTENSION pg_stat_statements; CREATE SCHEMA audit;
    CREATE TYPE mood AS ENUM ('calm'); CREATE TABLE audit.log (what text);
    CREATE TABLE guests (id serial PRIMARY KEY, email citext, note text);
    CREATE TABLE orders (id serial PRIMARY KEY, slot int, guest int REFERENCES guests);
    CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      -- transaction log
      INSERT INTO audit.log VALUES ('a;b'); RETURN NEW; END $$;
    CREATE FUNCTION purge() RETURNS void LANGUAGE sql BEGIN ATOMIC DELETE FROM audit.log; DELETE FROM orders; END;
    CREATE TRIGGER logs AFTER INSERT ON orders FOR EACH ROW EXECUTE FUNCTION log();
    INSERT INTO guests (email, note) VALUES ('a@x', E'it''s;\\t\\\\ api:key'); INSERT INTO orders (slot) VALUES (-1), (-2);
    ALTER TABLE orders OWNER TO app; GRANT SELECT ON guests TO app, maker; SELECT lo_from_bytea(0, 'x');`,
  mysql: `CREATE USER admin, maker, app; GRANT ALL ON *.* TO admin WITH GRANT OPTION;
    GRANT ALL ON shop.* TO app, maker; GRANT ALL ON \`hermes\\_%\`.* TO app;
    GRANT ALL ON \`hermes\\_%\`.* TO maker WITH GRANT OPTION; GRANT CREATE USER ON *.* TO maker;
    CREATE DATABASE crm; CREATE TABLE crm.orders (id int);
    CREATE TABLE shop (id int, note text); INSERT INTO shop VALUES (1, 'it''s; \\\\ # api:key');
    CREATE TABLE orders (id int AUTO_INCREMENT PRIMARY KEY, slot int, KEY (slot)); CREATE TABLE log (what text);
    INSERT INTO orders (slot) VALUES (-1), (-2); CREATE VIEW notes AS SELECT shop.note FROM shop;
    DELIMITER $$
    CREATE TRIGGER logs AFTER INSERT ON orders FOR EACH ROW BEGIN INSERT INTO shop.log VALUES ('a;b'); END$$
    CREATE PROCEDURE purge_orders() BEGIN DELETE FROM log; DELETE FROM orders; END$$`,
};

/** Call it inside `describe`. */
export function useServer(dialect: Dialect): Server {
  const dir = mkdtempSync(join(tmpdir(), 'hermes-sql-'));
  const isPostgres = dialect === 'postgres';
  const options = { cwd: dir, env: { ...process.env, HOME: dir, TMPDIR: dir }, ...SERVER_USER };
  const locate = (name: string): string =>
    isPostgres ? join(dirname(PROGRAMS.postgres ?? ''), name) : name;
  let port = 0;
  let child: ChildProcess | undefined;
  const run: Server['run'] = async (program, args, input = '') => {
    const login = isPostgres
      ? ['--host=127.0.0.1', `--port=${port}`, '--username=admin']
      : ['--no-defaults', '--host=127.0.0.1', `--port=${port}`, '--user=root'];
    const running = promisify(execFile)(locate(program), [...login, ...args], { maxBuffer: 1e8 });
    running.child.stdin?.on('error', () => {}).end(input);
    return (await running).stdout;
  };
  const query = (statements: string, database = 'shop'): Promise<string> =>
    isPostgres
      ? run('psql', ['-XAtq', '--set=ON_ERROR_STOP=1', database], statements)
      : run('mariadb', ['-N', '--default-character-set=utf8mb4', database], statements);

  beforeAll(async () => {
    if (SERVER_USER !== undefined) chownSync(dir, SERVER_USER.uid, SERVER_USER.gid);
    [port = 0] = await freePorts('127.0.0.1', 1);
    const [install = '', ...installArgs] = isPostgres
      ? `${locate('initdb')} -D data -U admin -A trust -E UTF8 --locale=C -N`.split(' ')
      : `mariadb-install-db --no-defaults --datadir=${dir}/data --skip-test-db --debug-no-sync --auth-root-authentication-method=normal`.split(
          ' ',
        );
    await promisify(execFile)(install, installArgs, options);
    // A temporary role must prove its password.
    const rules = 'host all admin,maker,app all trust\nhost all all all scram-sha-256\n';
    if (isPostgres) writeFileSync(join(dir, 'data/pg_hba.conf'), rules);
    const args = isPostgres
      ? `-D data -p ${port} -h 127.0.0.1 -k ${dir} -F --deadlock_timeout=50ms`
      : `--no-defaults --datadir=${dir}/data --port=${port} --bind-address=127.0.0.1 --socket=${dir}/s --debug-no-sync --innodb-flush-log-at-trx-commit=0 --loose-innodb-snapshot-isolation=OFF`;
    const log = openSync(join(dir, 'errors.log'), 'w');
    child = spawn(PROGRAMS[dialect] ?? '', args.split(' '), {
      ...options,
      stdio: ['ignore', 'ignore', log],
    });
    closeSync(log);
    const create = (): Promise<string> =>
      query('CREATE DATABASE shop', isPostgres ? 'postgres' : 'mysql');
    await vi.waitFor(create, { timeout: 30_000, interval: 50 });
    await query(DATA[dialect]);
  });

  afterAll(async () => {
    if (child?.kill(isPostgres ? 'SIGQUIT' : 'SIGKILL') === true) await once(child, 'exit');
    rmSync(dir, { recursive: true, force: true, maxRetries: 3 });
  });

  return {
    dialect,
    dir,
    url: (user) => `${dialect}://${user}@127.0.0.1:${port}/shop`,
    run,
    query,
    async dump() {
      if (isPostgres)
        return (await run('pg_dumpall', [])).replaceAll(/^\\(?:un)?restrict .*/gm, '');
      const args =
        '--all-databases --ignore-database=mysql --routines --system=users --skip-dump-date';
      return run('mariadb-dump', args.split(' '));
    },
  };
}
