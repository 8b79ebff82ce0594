/**
 * A chat server: `npx node server.ts 1 --begin` starts replica 1 of 3 on this machine. Pass --begin only on the first
 * start.
 */
import { serve } from '../../src/api.ts';
import { ChatRoom } from './chat-room.ts';

const id = Number(process.argv[2]);
const replica = await serve({
  id,
  replicas: { 1: '127.0.0.1:7201', 2: '127.0.0.1:7202', 3: '127.0.0.1:7203' },
  listen: `127.0.0.1:${7210 + id}`,
  data: `chat-${id}`,
  machine: new ChatRoom(),
  begin: process.argv.includes('--begin'),
  log: (lines) => void process.stderr.write(lines),
});
process.once('SIGINT', () => void replica.stop());
process.once('SIGTERM', () => void replica.stop());
