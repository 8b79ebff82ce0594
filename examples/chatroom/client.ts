/** A chat client: `npx node client.ts Ada` posts each input line as Ada and prints all new messages. */
import { createInterface } from 'node:readline';
import { connect } from '../../src/api.ts';
import type { Message } from './chat-room.ts';

const from = process.argv[2] ?? 'anonymous';
const room = connect<Message, number, number, readonly Message[]>([
  '127.0.0.1:7211',
  '127.0.0.1:7212',
  '127.0.0.1:7213',
]);

let seen = 0;
async function printNewMessages(): Promise<void> {
  const messages = await room.ask(seen);
  seen += messages.length;
  for (const message of messages) console.log(`${message.from}: ${message.text}`);
}

const timer = setInterval(
  () => void printNewMessages().catch((error: Error) => console.error(error.message)),
  500,
);
for await (const text of createInterface(process.stdin))
  await room
    .do({ from, text })
    .catch((error: Error) =>
      console.error(`The message may not have been posted: ${error.message}`),
    );
clearInterval(timer);
await printNewMessages();
room.close();
