/** Counters that are read and rewritten under a Redlock lease. FENCED=1 rejects a write whose lease has expired. */
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import { Redis } from 'ioredis';
import Redlock from 'redlock';

const isFenced = process.env.FENCED === '1';
const LEASE_MS = 1000;
/** This delay represents the work that the lock protects. */
const WORK_MS = 10;

const logError = (error) => console.error(error.message);
const redis = new Redis({ host: 'redis' }).on('error', logError);
const redlock = new Redlock([redis], { retryCount: 10, retryDelay: 30, retryJitter: 20 });

/** BUG: A process that stalls for longer than its lease overwrites the writes of later holders. */
async function write(key, value) {
  await redis.set(key, value);
  return true;
}

/** Redis runs a script atomically, so the lease cannot expire between the check and the write. */
async function writeIfHeld(key, value, lock) {
  const script = `return redis.call('GET', KEYS[1]) == ARGV[1] and redis.call('SET', KEYS[2], ARGV[2])`;
  return (await redis.eval(script, 2, lock.resources[0], key, lock.value, value)) === 'OK';
}

/** Returns the new value, or undefined if the counter is unchanged. */
async function increment(key) {
  const lock = await redlock.acquire([`lock:${key}`], LEASE_MS).catch(logError);
  if (lock === undefined) return undefined;
  try {
    const value = Number(await redis.get(key)) + 1;
    await sleep(WORK_MS);
    const isWritten = isFenced ? await writeIfHeld(key, value, lock) : await write(key, value);
    return isWritten ? value : undefined;
  } finally {
    await redlock.release(lock, { retryCount: 0 }).catch(logError);
  }
}

const app = express();

app.post('/counters/:key', async ({ params }, response) => {
  const value = await increment(params.key);
  if (value === undefined) response.sendStatus(423);
  else response.json(value);
});

app.listen(8080);
