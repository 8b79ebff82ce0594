/** Records when each job ran, by the database's clock, and which events its payload held. */
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from 'graphile-worker';

async function record(events, { query, job }) {
  const { rows } = await query('SELECT clock_timestamp()::text AS now');
  await sleep(20);
  const ids = events.map(({ id }) => id);
  await query('INSERT INTO runs VALUES ($1, $2, $3, clock_timestamp())', [
    events[0].key,
    ids,
    rows[0].now,
  ]);
  console.log(`job ${job.id} had the events ${ids.join(', ')}`);
}

const runner = await run({
  connectionString: 'postgres://postgres@db',
  concurrency: 4,
  pollInterval: 200,
  taskList: { record },
});
await runner.promise;
