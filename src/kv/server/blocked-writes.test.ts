/** A member that has stopped blocks every write, because the data paths alone have no view changes. */
import { expect, test } from 'vitest';
import { craq } from '../protocols/craq/craq.ts';
import { hermes } from '../protocols/hermes/hermes.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { MAX_PIPELINE } from './client-connection.ts';
import { MAX_IN_FLIGHT } from './client-server.ts';
import { startHosts } from './hosts.case.ts';
import { Connection, eventually } from './replicas.case.ts';

test.each<Protocol>([hermes, craq])(
  '$name: reads of idle keys and host commands complete while writes are blocked',
  async (protocol) => {
    await using cluster = await startHosts(protocol.dataPath!, [{}, {}]);
    const host = cluster.hosts[0]!;
    await eventually(async () => cluster.hosts.every((each) => each.status().links.length === 1));
    await using reader = await Connection.open(host.port!);
    expect(await reader.command('SET idle x')).toBe('OK');
    await cluster.hosts[1]!.stop();

    let completed = 0;
    const sendBlocked = async (lines: readonly string[]): Promise<void> => {
      const client = await Connection.open(host.port!);
      await client.command('HERMES ORDER OFF');
      for (const line of lines)
        client.command(line).then(
          () => completed++,
          () => {},
        );
    };
    for (let i = 0; i < 10; i++)
      await sendBlocked(Array.from({ length: 500 }, (_, j) => `SET ${i}:${j} 1`));
    const countWritten = (): number => host.status().keys['all']! - 1;
    await eventually(async () => countWritten() === MAX_IN_FLIGHT);
    // Reads that have to wait must not use up the capacity that is reserved for the others.
    for (let i = 0; i < 5; i++) await sendBlocked(Array<string>(500).fill('GET 0:0'));

    expect(await reader.command('GET idle')).toBe('x');
    expect(await reader.command('PING')).toBe('PONG');
    expect(await reader.command('HERMES STATUS')).toContain('"state":"serving"');
    expect(await reader.command('MGET idle absent')).toBe('[x nil]');
    for (const order of ['ON', 'OFF']) {
      await reader.command(`HERMES ORDER ${order}`);
      const lines = [...Array<string>(3 * MAX_PIPELINE).fill('GET idle'), 'ECHO x', 'GET idle'];
      const replies = await Promise.all(lines.map((line) => reader.command(line)));
      expect(new Set(replies)).toEqual(new Set(['x']));
    }
    expect(completed).toBe(0);
    expect(countWritten()).toBe(MAX_IN_FLIGHT);
  },
);
