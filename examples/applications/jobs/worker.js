/** Sends the mail of each job. With DEDUPLICATED=1, it gives the mailer an idempotency key. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'bullmq';
import { connection, logError } from './connection.js';

const isDeduplicated = process.env.DEDUPLICATED === '1';
/** This delay represents the work before and after the request, such as rendering the mail and recording it. */
const WORK_MS = 100;

/** BUG: BullMQ runs a job again if its worker stalls or dies, so the mail can be sent twice. */
async function sendMail({ id, data }) {
  await sleep(WORK_MS);
  const response = await fetch(`http://mailer:8080/mails/${data.to}/${data.id}`, {
    method: 'POST',
    headers: isDeduplicated ? { 'Idempotency-Key': id } : {},
  });
  if (!response.ok) throw new Error(`the mailer responded with ${response.status}`);
  await sleep(WORK_MS);
}

// The default lock lasts 30 s. A shorter one lets a short test pause a worker for longer than that.
const timeouts = { lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 5 };

new Worker('mail', sendMail, { connection, concurrency: 5, ...timeouts })
  .on('error', logError)
  .on('stalled', (id) => console.log(`job ${id} stalled`));
