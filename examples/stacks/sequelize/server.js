import dotenv from 'dotenv';
import express from 'express';
import { DataTypes, Sequelize } from 'sequelize';

dotenv.config({ quiet: true });
const { BUG, DATABASE_URL, PORT } = process.env;
const sequelize = new Sequelize(DATABASE_URL, { logging: false, define: { timestamps: false } });
const Seat = sequelize.define('seat', {
  name: { type: DataTypes.STRING, primaryKey: true },
  sold: { type: DataTypes.BOOLEAN, defaultValue: false },
});
const Ticket = sequelize.define('ticket', { seat: DataTypes.STRING });
await sequelize.sync();

async function claim(name, transaction) {
  if (BUG === 'race') {
    // A transaction does not keep another request from selling the seat after this check.
    const seat = await Seat.findByPk(name, { transaction });
    return !seat.sold && seat.update({ sold: true }, { transaction });
  }
  const [count] = await Seat.update({ sold: true }, { where: { name, sold: false }, transaction });
  return count > 0;
}

const app = express();
app.put('/seats/:name', async ({ params: { name } }, response) => {
  await Seat.create({ name });
  response.sendStatus(201);
});
app.post('/seats/:name', async ({ params: { name } }, response) => {
  const book = async (transaction) =>
    (await claim(name, transaction)) && Ticket.create({ seat: name }, { transaction });
  const ticket = await (BUG === 'crash' ? book() : sequelize.transaction(book));
  response.sendStatus(ticket ? 201 : 409);
});
app.get('/seats/:name', async ({ params: { name } }, response) => {
  const { sold } = await Seat.findByPk(name);
  response.json({ sold, tickets: await Ticket.count({ where: { seat: name } }) });
});
app.listen(PORT, '127.0.0.1');
