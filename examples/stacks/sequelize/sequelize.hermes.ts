import { defineSeatsTest } from '../seats.ts';

// hermes never exports a value from .env, so the test names the database itself.
export default defineSeatsTest({
  mariadb: { command: 'sh ../mariadb.sh' },
  web: {
    command: 'npx --no nodemon server.js',
    env: { DATABASE_URL: 'mysql://root@127.0.0.1:$MARIADB_PORT/test' },
  },
});
