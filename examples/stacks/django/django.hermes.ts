import { defineSeatsTest } from '../seats.ts';

// libpq takes the address from PGHOST and PGPORT in your environment, and prefers TLS.
export default defineSeatsTest({
  web: { command: 'gunicorn --bind 127.0.0.1:$PORT --workers 3 --preload app' },
});
