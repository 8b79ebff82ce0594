/** A shop whose orders and transfers each check a condition and then act on it. FIXED=1 makes both atomic. */
import { setTimeout as sleep } from 'node:timers/promises';
import express from 'express';
import pg from 'pg';

const isFixed = process.env.FIXED === '1';

// Both instances create the tables, and IF NOT EXISTS alone is not safe against concurrent statements.
const SCHEMA = `
  SELECT pg_advisory_xact_lock(0);
  CREATE TABLE IF NOT EXISTS orders (
    id serial PRIMARY KEY,
    idempotency_key text NOT NULL ${isFixed ? 'UNIQUE' : ''},
    total integer NOT NULL
  );
  CREATE TABLE IF NOT EXISTS accounts (bank text, id integer, balance integer NOT NULL, PRIMARY KEY (bank, id))`;

const logError = (error) => console.error(error.message);
const pool = new pg.Pool({ host: 'db', user: 'postgres' })
  .on('error', logError)
  .on('connect', (connection) => connection.on('error', logError));

async function findOrder(key) {
  const { rows } = await pool.query('SELECT * FROM orders WHERE idempotency_key = $1', [key]);
  return rows[0];
}

/** BUG: Without the unique constraint, two requests can both find no order, and both insert one. */
async function placeOrder(key, total) {
  const existing = await findOrder(key);
  if (existing !== undefined) return existing;
  const { rows } = await pool.query(
    'INSERT INTO orders (idempotency_key, total) VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING *',
    [key, total],
  );
  return rows[0] ?? findOrder(key);
}

/** BUG: Without FOR UPDATE, two transactions can both see sufficient funds, and together overdraw the account. */
async function transfer(connection, bank, { from, to, amount }) {
  // Locking the rows in the order of their ids prevents deadlocks.
  const { rows } = await connection.query(
    `SELECT * FROM accounts WHERE bank = $1 AND id IN ($2, $3) ORDER BY id ${isFixed ? 'FOR UPDATE' : ''}`,
    [bank, from, to],
  );
  if (rows.find(({ id }) => id === from).balance < amount) return false;
  for (const { id } of rows) {
    await connection.query(
      'UPDATE accounts SET balance = balance + $3 WHERE bank = $1 AND id = $2',
      [bank, id, id === from ? -amount : amount],
    );
  }
  return true;
}

async function inTransaction(work) {
  const connection = await pool.connect();
  try {
    await connection.query('BEGIN');
    const result = await work(connection);
    await connection.query('COMMIT');
    connection.release();
    return result;
  } catch (error) {
    // This closes the connection, which rolls the transaction back.
    connection.release(error);
    throw error;
  }
}

const app = express().use(express.json());

app.post('/orders', async (request, response) => {
  response.json(await placeOrder(request.get('Idempotency-Key'), request.body.total));
});

app.put('/banks/:bank', async ({ params, body }, response) => {
  await pool.query(
    'INSERT INTO accounts SELECT $1, generate_series(0, $2::integer - 1), $3 ON CONFLICT DO NOTHING',
    [params.bank, body.accounts, body.balance],
  );
  response.sendStatus(204);
});

app.get('/banks/:bank', async ({ params }, response) => {
  const { rows } = await pool.query('SELECT * FROM accounts WHERE bank = $1 ORDER BY id', [
    params.bank,
  ]);
  response.json(rows.map(({ balance }) => balance));
});

app.post('/banks/:bank/transfers', async ({ params, body }, response) => {
  const isDone = await inTransaction((connection) => transfer(connection, params.bank, body));
  response.sendStatus(isDone ? 204 : 409);
});

// The database may still be starting.
while (!(await pool.query(SCHEMA).catch(logError))) await sleep(250);
app.listen(8080);
