/** Records each job in the transaction that completes it. Jobs expire quickly, so that a short pause causes a retry. */
import { setTimeout as sleep } from 'node:timers/promises';
import { PgBoss } from 'pg-boss';

const boss = new PgBoss({
  connectionString: 'postgres://postgres@db',
  max: 20,
  superviseIntervalSeconds: 1,
  monitorIntervalSeconds: 1,
});
boss.on('error', (error) => console.error(error.message));
await boss.start();
await boss.createQueue('effects', {
  policy: 'key_strict_fifo',
  expireInSeconds: 2,
  retryLimit: 1000,
});

const options = {
  transactional: true,
  localConcurrency: 8,
  batchSize: 4,
  pollingIntervalSeconds: 0.5,
};
await boss.work('effects', options, async (jobs, transaction) => {
  for (const { data } of jobs)
    await transaction.executeSql('INSERT INTO effects (key, id) VALUES ($1, $2)', [
      data.key,
      data.id,
    ]);
  await sleep(100);
});
