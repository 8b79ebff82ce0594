/** A stub of an external mail service, which records the mails in memory. */
import express from 'express';

const mails = [];
const app = express();

app.post('/mails/:to/:id', (request, response) => {
  const key = request.get('Idempotency-Key');
  const isRepeated = key !== undefined && mails.some((mail) => mail.key === key);
  if (!isRepeated) mails.push({ to: request.params.to, id: Number(request.params.id), key });
  response.sendStatus(204);
});

app.get('/mails/:to', ({ params }, response) => {
  response.json(mails.filter(({ to }) => to === params.to).map(({ id }) => id));
});

app.listen(8080);
