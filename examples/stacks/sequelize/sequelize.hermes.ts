import { defineSeatsTest } from '../seats.ts';

// Only .env tells the application where its database is.
export default defineSeatsTest({
  mariadb: { command: 'sh ../mariadb.sh', port: 13_306 },
  web: { command: 'npx --no nodemon server.js' },
});
