import { defineSeatsTest } from '../seats.ts';

const socket = `${import.meta.dirname}/mysqld.sock`;

export default defineSeatsTest({
  mariadb: { command: `sh ../mariadb.sh --socket='${socket}' --init-file="$PWD/schema.sql"` },
  web: { command: 'php -S 127.0.0.1:$PORT index.php', instances: 2, env: { DB_SOCKET: socket } },
});
