/** Accepts jobs that each send a mail. With REPLICATED=1, it acknowledges a job only once the replica has it. */
import { Queue } from 'bullmq';
import express from 'express';
import { Redis } from 'ioredis';
import { connection, logError } from './connection.js';

const awaitsReplica = process.env.REPLICATED === '1';
const REPLICATION_TIMEOUT_MS = 200;

const redis = new Redis(connection);
const queue = new Queue('mail', { connection: redis }).on('error', logError);

/**
 * WAIT covers only the earlier writes of its own connection, and a failover may have replaced the connection that added
 * the job. The pipeline therefore checks that this primary has the job, and makes a later write for WAIT to cover.
 */
async function isReplicated(job) {
  const [[, found], , [, replicas]] = await redis
    .pipeline()
    .exists(queue.toKey(job.id))
    .incr('replication-barrier')
    .wait(1, REPLICATION_TIMEOUT_MS)
    .exec();
  return found === 1 && replicas > 0;
}

const app = express().use(express.json());

// BUG: Redis replicates asynchronously, so a failover can discard a job after it has been acknowledged.
app.post('/jobs', async ({ body: { to, id } }, response) => {
  const job = await queue.add('send', { to, id }, { jobId: `${to}-${id}`, attempts: 5 });
  const isAccepted = !awaitsReplica || (await isReplicated(job));
  // The job may still run, so a 4xx status, which means that nothing happened, would be wrong.
  response.sendStatus(isAccepted ? 202 : 503);
});

await queue.waitUntilReady();
app.listen(8080);
