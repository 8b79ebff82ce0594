import { expect, test } from 'vitest';
import { parseListeningPorts } from './listening-ports.ts';

test('lists each port that other members can reach once, in ascending order', () => {
  const addresses = ['0.0.0.0:8008', '127.0.0.11:40121', '[::]:5432', '0.0.0.0:5432', '[::1]:25'];
  addresses.push('*:6379', '[::ffff:127.0.0.1]:9000', '172.18.0.2:2380');
  const output = addresses.map((address) => `LISTEN 0      128    ${address}    *:*\n`).join('');
  expect(parseListeningPorts(output)).toEqual([2380, 5432, 6379, 8008]);
});
