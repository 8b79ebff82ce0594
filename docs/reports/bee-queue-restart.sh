#!/bin/sh
# Bee-Queue rejects every job after Redis has restarted. A queue loads its Lua scripts only when it is created, and Redis
# does not persist them, so restart the application after Redis. See https://github.com/bee-queue/bee-queue/issues/489.
#
#     sh bee-queue-restart.sh [VERSION]
#
# Needs Node, npm, redis-server and redis-cli in PATH. Works in a new directory, on port 54101.
set -eu
dir=$(mktemp -d)
cd "$dir"
trap '[ ! -f redis.pid ] || kill -KILL "$(cat redis.pid)"; rm -rf "$dir"' EXIT

npm install --prefix . --cache npm-cache --silent "bee-queue@${1:-2.0.0}"
echo "Bee-Queue ${1:-2.0.0}"

cat >test.mjs <<'END'
import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import Queue from 'bee-queue';

async function startRedis() {
  execSync('redis-server --bind 127.0.0.1 --port 54101 --daemonize yes --pidfile redis.pid');
  for (let tries = 0; !existsSync('redis.pid') && tries < 100; tries++) await sleep(100);
}

await startRedis();
const settings = { redis: { host: '127.0.0.1', port: 54101 }, isWorker: false, getEvents: false };
const queue = await new Queue('jobs', settings).on('error', () => {}).ready();

async function run(title, disconnect) {
  const reconnected = new Promise((resolve) => queue.client.once('ready', resolve));
  await disconnect();
  await reconnected;
  const result = await queue.createJob({}).save().then(() => 'saved', (error) => error.message);
  console.log(`${title}: ${result}`);
}

await run('after a lost connection', () => execSync('redis-cli -p 54101 client kill type normal'));
await run('after a restart of Redis', async () => {
  execSync('redis-cli -p 54101 shutdown save');
  while (existsSync('redis.pid')) await sleep(100);
  await startRedis();
});
await queue.close();
END
node --no-deprecation test.mjs
