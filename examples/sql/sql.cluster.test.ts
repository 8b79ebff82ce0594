/** Runs the SQL examples and the predicate workload on real servers, at each isolation level. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { selectVariants } from '../../src/base/cases.case.ts';
import { stopAllClusters } from '../../src/cli/cluster/down.ts';
import { writeNewFile } from '../../src/cli/new-file.ts';
import { start } from '../../src/cli/start.case.ts';
import { usePrivateStateDirectory } from '../../src/cluster/lab.case.ts';
import { listClusters } from '../../src/cluster/supervisor/supervisor-client.ts';
import type { Results } from '../../src/runner/run/results/results.ts';
import { findProgram } from '../../src/cluster/target/find-program.ts';
import type { NeededProgram } from '../../src/cluster/target/program.ts';
import { testDirectory } from '../../src/history/directory.case.ts';
import mariadb from '../../targets/mariadb.ts';
import { MysqlClient } from '../../targets/mysql/client.ts';
import postgres from '../../targets/postgres.ts';
import { PostgresClient } from '../../targets/postgres/client.ts';
import { withConnection } from '../../targets/shared/message-client.ts';

const state = usePrivateStateDirectory();
const dir = testDirectory();
const { signal } = new AbortController();
const LEVELS = ['read-committed', 'repeatable-read', 'serializable'];

/**
 * The number of levels that allow each example's anomaly. PostgreSQL's REPEATABLE READ is snapshot isolation, which
 * prevents lost updates. MariaDB's does so only with `innodb_snapshot_isolation`, which is turned off here.
 */
const SERVERS = [
  {
    target: postgres,
    url: 'postgres://postgres@HOST/postgres',
    Client: PostgresClient,
    transfer: 1,
    args: ['--arg=--fsync=off'],
  },
  {
    target: mariadb,
    url: 'mysql://root@HOST/test',
    Client: MysqlClient,
    transfer: 2,
    args: [
      '--arg=--loose-innodb-snapshot-isolation=OFF',
      '--arg=--innodb-flush-log-at-trx-commit=0',
    ],
  },
].filter(({ target }) => findProgram(target.needs?.[0] as NeededProgram) !== undefined);

afterAll(async () => {
  await stopAllClusters();
  state.remove();
});

describe.each(selectVariants(SERVERS))(
  '$target.name',
  ({ target: { name }, url, Client, transfer, args }) => {
    let node: { name: string; host: string; port: number; password: string };
    const fuzz = (workload: string, ...flags: string[]) => {
      const address = url.replace('HOST', `${node.host}:${node.port}`);
      return start(
        [
          'fuzz',
          '--address',
          address,
          '--workload',
          workload,
          '--store',
          dir,
          '--seed',
          '1',
          '--ops',
          '200',
          ...flags,
        ],
        { HERMES_PASSWORD: node.password },
      ).ended;
    };
    const listSchemas = () =>
      withConnection(Client.open(node, signal), signal, (client) =>
        client.query(
          "SELECT schema_name FROM information_schema.schemata WHERE schema_name LIKE 'hermes%'",
        ),
      );

    beforeAll(async () => {
      const up = await start([
        'cluster',
        'up',
        '--name',
        name,
        '--target',
        name,
        '--nodes',
        '1',
        '--runtime',
        'process',
        ...args,
      ]).ended;
      expect(up.code, up.stderr).toBe(0);
      node = (await listClusters()).find((cluster) => cluster.name === name)
        ?.nodes[0] as typeof node;
    });

    test.each(
      selectVariants<[string, number]>([
        ['booking', 2],
        ['on-call', 2],
        ['transfer', transfer],
      ]),
    )('%s is invalid at exactly the %i weakest levels, with a schedule', async (example, count) => {
      const { stdout, stderr } = await fuzz(
        `examples/sql/${example}.sql`,
        '--mode',
        LEVELS.join(),
        '--json',
      );
      const { results } = JSON.parse(stdout) as { results: Results[] };
      expect(
        results.map(({ valid }) => valid),
        stdout + stderr,
      ).toEqual(LEVELS.map((_, i) => i >= count));
      for (const { anomalies } of results.slice(0, count))
        expect(anomalies[0]?.detail).toMatchObject({
          suspects: { length: 2 },
          schedule: { rows: { length: 1 } },
        });
      expect((await listSchemas()).rows).toEqual([]);
    });

    test('the generated example prints a schedule and a line for each level (nightly)', async () => {
      const { file } = await writeNewFile('workload', join(dir, `${name}.sql`));
      const { code, stdout } = await fuzz(file, '--mode', 'read-committed,serializable');
      expect(code).toBe(1);
      expect(stdout).toMatch(
        /session 1: book +│ session 2: book[^]*serializable +✔ valid +no violation found in \d+ transactions\n$/,
      );
    });

    test.each([
      ['SELECT nothing FROM t;', 'SELECT * FROM t', /mistake\.sql:4: .*nothing/],
      ['SELECT 1;', 'SELECT 1', /mistake\.sql:6: the invariant i returns rows before/],
    ])('a mistake ends the run with its line (%#)', async (transaction, invariant, message) => {
      const file = join(dir, 'mistake.sql');
      writeFileSync(
        file,
        `\uFEFF-- setup\nCREATE TABLE t (a int);\n-- transaction t\n${transaction}\n-- invariant i\n${invariant}`,
      );
      const { code, stderr } = await fuzz(file);
      expect([code, stderr.replaceAll(/\s+/g, ' ')]).toEqual([254, expect.stringMatching(message)]);
      expect((await listSchemas()).rows).toEqual([]);
    });

    test('the predicate workload finds G2 under repeatable read, and nothing under serializable (nightly)', async () => {
      const flags = [
        '--mode',
        'repeatable-read,serializable',
        '--expect',
        'serializable',
        '--json',
      ];
      const { results } = JSON.parse((await fuzz('predicate', ...flags)).stdout) as {
        results: Results[];
      };
      expect(results).toMatchObject([
        {
          valid: false,
          anomalies: expect.arrayContaining([
            expect.objectContaining({ type: 'G2', form: 'phantom' }),
          ]),
        },
        { valid: true, proved: true },
      ]);
    });
  },
);
