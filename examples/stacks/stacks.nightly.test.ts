/** On each stack, a run with the default settings must explain both bugs, and must pass the correct application. */
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import { freePorts, LOOPBACK } from '../../src/cluster/ports.ts';
import { testDirectory } from '../../src/history/directory.case.ts';
import { installApplications } from '../applications/applications.case.ts';

interface Stack {
  readonly name: string;
  /** A command that succeeds if the stack is installed. */
  readonly probe: string;
  readonly needsPostgres?: boolean;
  /** The read that finds the seat free, which both calls of the race must show. */
  readonly read: RegExp;
  /** The step at which a crash loses the ticket. */
  readonly lost: RegExp;
}

const STACKS: readonly Stack[] = [
  {
    name: 'django',
    probe: 'command -v gunicorn && python3 -c "import django, psycopg2"',
    needsPostgres: true,
    read: /FROM "shop_seat" .*⇒ \('KEY', 'f'\)/,
    lost: /UPDATE "shop_seat"|INSERT INTO "shop_ticket"/,
  },
  {
    name: 'rails',
    probe: 'command -v puma && gem which rails active_record pg',
    needsPostgres: true,
    read: /FROM "seats" .*⇒ \(\d+, 'KEY', 'f'\)/,
    lost: /INSERT INTO "tickets"|COMMIT/,
  },
  {
    name: 'php',
    probe: 'command -v mariadbd && php --ri pdo_mysql',
    read: /SELECT sold FROM seats WHERE name = 'KEY' +⇒ 0/,
    lost: /UPDATE seats|INSERT INTO tickets/,
  },
  {
    name: 'sequelize',
    probe: 'command -v mariadbd',
    read: /FROM `seats` .*⇒ \('KEY', 0\)/,
    lost: /UPDATE `seats`|INSERT INTO `tickets`/,
  },
  {
    name: 'rabbitmq',
    probe: 'command -v rabbitmq-server && python3 -c "import pika, redis"',
    read: /GET seat:KEY +⇒ nil/,
    lost: /basic\.deliver orders|SET seat:KEY|HSET orders:KEY/,
  },
];

const LAUNCHER = fileURLToPath(new URL('../../bin/run.js', import.meta.url));
const TIMEOUT_MS = 900_000;
/** Only Debian's own interpreters find Debian's libraries. */
const PATH = `${dirname(process.execPath)}:/usr/bin:/usr/sbin:${process.env['PATH']}:/opt/rabbitmq-server/bin`;
/** Debian turns TLS on only if the server can read the machine's default key, so the test supplies its own. */
const WITH_TLS = `
  data=$(psql -Atc 'SHOW data_directory')
  openssl req -x509 -nodes -subj /CN=localhost -keyout "$data/server.key" -out "$data/server.crt"
  chown --reference="$data" "$data"/server.*
  psql -c 'ALTER SYSTEM SET ssl = on' -c 'SELECT pg_reload_conf()'
  timeout 30 sh -c 'until psql sslmode=require -c SELECT; do sleep 0.1; done'
  exec "$@"`;

const state = usePrivateStateDirectory();
const root = testDirectory();
beforeAll(() => void installApplications(root, 'stacks'), TIMEOUT_MS);
afterAll(() => state.remove());

/** Returns the output of a run, which must have the given exit code. */
async function fuzz({ name, needsPostgres }: Stack, bug: string, code: number): Promise<string> {
  const file = join('examples/stacks', name, `${name}.hermes.ts`);
  const [port] = await freePorts(LOOPBACK, 1);
  const postgres = [`PGPORT=${port}`, 'pg_virtualenv', '-t', 'sh', '-ec', WITH_TLS, 'sh'];
  const { exitCode, stdout, stderr } = await execa(
    'env',
    [
      ...(needsPostgres ? postgres : []),
      process.execPath,
      LAUNCHER,
      'fuzz',
      file,
      '-v',
      '--seed',
      '1',
    ],
    { cwd: root, env: { PATH, BUG: bug, NO_COLOR: '1' }, reject: false },
  );
  expect(exitCode, stderr + stdout).toBe(code);
  return stdout;
}

for (const stack of STACKS) {
  const { failed } = await execa(stack.probe, { shell: true, env: { PATH }, reject: false });

  describe.skipIf(failed)(`${stack.name}`, { timeout: TIMEOUT_MS }, () => {
    test('shows the statements of a race', async () => {
      const output = await fuzz(stack, 'race', 1);
      expect(output).toContain('"a seat has at most one ticket" was violated');
      for (const call of ['A', 'B'])
        expect(output).toMatch(new RegExp(`^ +${call} .*${stack.read.source}`, 'm'));
    });

    test('shows the statement at which a crash loses a ticket', async () => {
      const output = await fuzz(stack, 'crash', 1);
      expect(output).toMatch(
        /"(?:a sold seat has a ticket|every order is processed)" was violated/,
      );
      // A fault before a reply or a delivery follows the line of its step.
      const [fault] = /.*\n +! .* is (?:killed|reset) .*/.exec(output) ?? [''];
      expect(fault, output).toMatch(stack.lost);
    });

    test('passes without the bugs', async () => {
      const output = await fuzz(stack, '', 0);
      expect(output).toMatch(/steps +[1-9]\d* of \d+ races?, [1-9]/);
      expect(output).not.toContain('mayExit');
    });
  });
}
