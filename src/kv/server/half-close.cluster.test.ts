/** Tests that real replicas answer a client that closes its direction after its requests. */
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import { selectVariants } from '../../base/cases.case.ts';
import { PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { startReplicas } from './replicas.case.ts';

test.each(selectVariants(PROTOCOL_NAMES, (name) => name === 'hermes'))('%s', async (protocol) => {
  await using cluster = await startReplicas(3, ['--protocol', protocol, '--time-scale', '5']);
  for (const [i, { port, socket: path }] of cluster.nodes.entries()) {
    const socket = i === 0 ? connect(path) : connect(port, '127.0.0.1');
    socket.end(`SET k ${i}\r\nGET k\r\nPING\r\n`);
    const received = Buffer.concat(await socket.toArray()).toString();
    expect(received).toBe(`+OK\r\n$1\r\n${i}\r\n+PONG\r\n`);
  }
});
