import { defineSeatsTest } from '../seats.ts';

export default defineSeatsTest({
  web: {
    command: 'puma --bind tcp://127.0.0.1:$PORT --threads 5:5 --environment production',
    env: { DATABASE_URL: `postgres://localhost:${process.env['PGPORT']}` },
  },
});
