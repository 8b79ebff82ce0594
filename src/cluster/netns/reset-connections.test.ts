import { expect, test } from 'vitest';
import { FakeIptables } from './fake-iptables.case.ts';
import { FaultRules } from './fault-rules.ts';
import { resetConnections } from './reset-connections.ts';

/** n1 reaches n2 through a Service. n2 also has another client, and a connection that n1 has already closed. */
const SOCKETS: Record<string, string[]> = {
  n1: [
    'ESTAB 0 0 10.0.0.1:40000 10.96.0.9:80',
    'ESTAB 0 0 10.0.0.1:40001 10.96.0.9:80',
    'LISTEN 0 511 *:80 *:*',
    'ESTAB 0 0 10.0.0.1:80 10.0.0.3:40002',
  ],
  n2: [
    'ESTAB 0 0 [::ffff:10.0.0.2]:80 [::ffff:10.0.0.1]:40000',
    'ESTAB 0 0 10.0.0.2:40003 10.0.0.1:80',
  ],
};

async function reset(hasPerl: boolean) {
  const iptables = new FakeIptables();
  const calls: string[] = [];
  const provoked = new Set<string>();
  const run = async (node: string, argv: readonly string[], input = ''): Promise<string> => {
    if (argv[0] === 'perl') {
      if (!hasPerl) throw new Error('perl: not found');
      provoked.add(node);
      calls.push(...input.trim().split('\n'));
      return '';
    }
    if (argv[0] !== 'ss') return iptables.run(node, argv, input);
    if (argv[1] !== '-HKtn') return provoked.has(node) ? '' : (SOCKETS[node] ?? []).join('\n');
    calls.push(`${node} aborts ${argv[2]}`);
    return node === 'n2' ? 'a\nb\n' : '';
  };
  const site = { run, addresses: (node: string) => iptables.addresses(node) };
  const counters = await resetConnections([['n1', 'n2']], site, new FaultRules(site));
  expect([...iptables.rules('n1'), ...iptables.rules('n2')]).toEqual([]);
  return [counters, calls.toSorted()];
}

test('resets the client of a translated connection, but no other socket of a server', async () => {
  expect(await reset(true)).toEqual([
    { connectionsReset: 2 },
    [
      'src 10.0.0.1:40000 and dst 10.96.0.9:80',
      'src 10.0.0.2:40003 and dst 10.0.0.1:80',
      'src 10.0.0.2:80 and dst 10.0.0.1:40000',
    ],
  ]);
});

test('aborts the sockets that it cannot reset, and counts them', async () => {
  expect(await reset(false)).toEqual([
    { connectionsReset: 2, socketsAborted: 2 },
    [
      'n1 aborts ( src 10.0.0.1:40000 and dst 10.96.0.9:80 )',
      'n2 aborts ( src 10.0.0.2:80 and dst 10.0.0.1:40000 ) or ( src 10.0.0.2:40003 and dst 10.0.0.1:80 )',
    ],
  ]);
});
