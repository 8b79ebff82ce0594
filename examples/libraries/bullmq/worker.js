/** Runs flows, and records how many results each parent found. Locks expire quickly, so that a short pause stalls a job. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'bullmq';
import { Redis } from 'ioredis';

const connection = new Redis('redis://redis', { maxRetriesPerRequest: null });
connection.on('error', (error) => console.error(error.message));

async function process(job) {
  await sleep(30);
  if (job.name === 'child') return 'done';
  const children = Object.keys(await job.getChildrenValues()).length;
  await connection.rpush(job.data.key, JSON.stringify({ id: job.data.id, children }));
  return 'done';
}

const options = {
  connection,
  concurrency: 8,
  lockDuration: 1500,
  stalledInterval: 1000,
  maxStalledCount: 1000,
};
new Worker('flows', process, options).on('error', (error) => console.error(error.message));
