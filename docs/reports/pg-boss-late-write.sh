#!/bin/sh
# A write of a transactional pg-boss worker commits although its transaction was rolled back. See pg-boss-late-write.md.
#
#     sh pg-boss-late-write.sh [VERSION]
#
# Needs Node, npm and the PostgreSQL programs in PATH, and must not run as root. Works in a new directory, on port 54101.
set -eu
dir=$(mktemp -d)
cd "$dir"
trap 'pg_ctl stop --silent --mode immediate --pgdata data; rm -rf "$dir"' EXIT

PGPASSWORD=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
export PGPASSWORD
echo "$PGPASSWORD" >"$dir/password"
initdb --pgdata data --username postgres --auth scram-sha-256 --pwfile "$dir/password" >initdb.log
pg_ctl start --silent --pgdata data --log server.log \
  --options '-c port=54101 -c listen_addresses=127.0.0.1 -c unix_socket_directories='
npm install --prefix . --cache npm-cache --silent "pg-boss@${1:-12.40.0}"
echo "pg-boss ${1:-12.40.0}"

cat >test.mjs <<'END'
import { setTimeout as sleep } from 'node:timers/promises';
import { PgBoss } from 'pg-boss';

const boss = await new PgBoss('postgres://postgres@127.0.0.1:54101').on('error', () => {}).start();
const query = async (text, values) => (await boss.getDb().executeSql(text, values)).rows;
await query('CREATE TABLE effects (queue text)');

// The first attempt of the job exceeds its expiration of one second, and the second attempt succeeds.
async function run(queue, title, stall) {
  await boss.createQueue(queue, { expireInSeconds: 1 });
  await boss.work(queue, { transactional: true }, async ([job], transaction) => {
    if (job.retryCount === 0) await stall(transaction);
    await transaction.executeSql('INSERT INTO effects VALUES ($1)', [queue]);
  });
  const id = await boss.send(queue);
  while ((await boss.findJobs(queue, { id }))[0].state !== 'completed') await sleep(100);
  const rows = await query('SELECT FROM effects WHERE queue = $1', [queue]);
  console.log(`${title}: one job has inserted ${rows.length}`);
}

await run('control', 'the handler expires between two statements', () => sleep(2000));
await run('test', 'the handler expires during a statement', (transaction) =>
  transaction.executeSql('SELECT pg_sleep(2)'),
);
await boss.stop();
END
node --no-deprecation test.mjs
