/** Sells each seat to one customer, and keeps the owners in Redis. FIXED=1 fixes its bug. */
import { createServer } from 'node:http';
import { Redis } from 'ioredis';

const { FIXED, PORT, REDIS_URL } = process.env;
const redis = new Redis(REDIS_URL).on('error', (error) => console.error(error.message));

/** Returns whether the customer got the seat. */
async function book(seat, customer) {
  if (FIXED === '1') {
    // The client resends a command after a reconnection, so the reply to SET does not show who owns the seat.
    await redis.set(seat, customer, 'NX');
    return (await redis.get(seat)) === customer;
  }
  // BUG: Another request can book the seat between these two commands.
  if (await redis.exists(seat)) return false;
  await redis.set(seat, customer);
  return true;
}

// POST /seats/SEAT/CUSTOMER books a seat, and GET /seats/SEAT returns its owner.
createServer(async ({ method, url }, response) => {
  const [seat, customer] = url.split('/').slice(2);
  try {
    if (method === 'GET') response.end(JSON.stringify({ owner: await redis.get(seat) }));
    else response.writeHead((await book(seat, customer)) ? 201 : 409).end();
  } catch {
    response.writeHead(503).end();
  }
}).listen(PORT, 'localhost');
