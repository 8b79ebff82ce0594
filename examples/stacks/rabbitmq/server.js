import amqp from 'amqplib';
import express from 'express';
import { Redis } from 'ioredis';

const { AMQP_URL, PORT, REDIS_URL } = process.env;
const redis = new Redis(REDIS_URL);
// Like the worker, the server exits when it loses the broker, and relies on being restarted.
const connection = (await amqp.connect(AMQP_URL)).on('close', () => process.exit(1));
const channel = await connection.createConfirmChannel();
await channel.assertQueue('orders', { durable: true });

const app = express();
app.post('/seats/:seat/:order', ({ params }, response) => {
  const respond = (error) => response.sendStatus(error ? 503 : 202);
  channel.sendToQueue('orders', Buffer.from(JSON.stringify(params)), { persistent: true }, respond);
});
app.get('/seats/:seat', async ({ params }, response) => {
  response.json(await redis.hgetall(`orders:${params.seat}`));
});
app.listen(PORT, '127.0.0.1');
