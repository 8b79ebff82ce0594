/** Tests which mechanism implements each fault on kernels with different features. */
import { describe, expect, test } from 'vitest';
import type { NodeName } from '../../base/operation.ts';
import type { Link } from '../../nemesis/fault.ts';
import { NodePackets } from './node-packets.ts';
import { FakeTc } from './fake-tc.case.ts';
import type { Site } from './site.ts';

const LINKS: readonly Link[] = [['n1', 'n2']];
const UNKNOWN = 'Error: Specified qdisc kind is unknown.';

/** A site with an in-memory tc and an iptables that counts nothing. `lacks` lists the missing kernel modules. */
class FakeSite implements Site {
  readonly tc = new FakeTc();
  readonly calls: string[] = [];
  readonly #lacks: readonly string[];

  constructor(...lacks: readonly string[]) {
    this.#lacks = lacks;
    this.tc.refuse = (_, line) =>
      lacks.some((module) => line.includes(` ${module} `)) ? UNKNOWN : undefined;
  }

  addresses(node: NodeName): readonly string[] {
    return this.tc.addresses(node);
  }

  async run(node: NodeName, argv: readonly string[], input?: string): Promise<string> {
    if (argv[0] === 'tc') return this.tc.run(node, argv, input);
    this.calls.push(`${node}: ${argv.join(' ')}`);
    const text = `${argv.join(' ')} ${input ?? ''}`;
    if (this.#lacks.some((module) => text.includes(` ${module} `)))
      throw new Error(`No chain/target/match by that name`);
    if (argv[0]?.endsWith('-save'))
      return '[5:300] -A HERMES-1-OUTPUT -d 10.219.7.2/32 -j TEE --gateway 10.219.7.2\n';
    if (argv[1] === '-S') return '-A OUTPUT -d 192.0.2.1/32 -j TEE --gateway 192.0.2.1';
    if (argv[0] === 'ss') return 'ESTAB a b\n';
    return '';
  }
}

describe('node packets', () => {
  test('are delayed by netem, which is probed only once', async () => {
    const site = new FakeSite();
    const packets = new NodePackets(site);
    for (const shape of ['delay', 'reorder', 'corrupt', 'rate', 'duplicate'] as const)
      expect(await packets.can(shape, 'n1')).toBe(true);
    const tried = site.tc.lines.length;
    const delay = { type: 'delay', delayMs: 5, jitterMs: 0, distribution: 'uniform' } as const;
    await packets.apply(1, LINKS, delay);
    expect(site.tc.lines.slice(tried).join('\n')).not.toContain('dev lo');
    expect(site.tc.pass('n1', '10.219.7.2')).toHaveLength(1);
    expect(await packets.undo(1)).toMatchObject({ packetsDelayed: 1 });
    expect(site.tc.kernel('n1').root).toBe(false);
  });

  test('are duplicated and counted by an iptables rule if possible, and by netem otherwise', async () => {
    const site = new FakeSite();
    const packets = new NodePackets(site);
    await packets.apply(1, LINKS, { type: 'duplicate', percent: 10 });
    expect(site.tc.kernel('n1').root).toBe(false);
    await expect(packets.apply(1, LINKS, { type: 'duplicate', percent: 10 })).rejects.toThrow(
      'already active',
    );
    expect(await packets.undo(1)).toEqual({ packetsDuplicated: 5 });
    // The id can be reused, and then counts dropped packets.
    await packets.apply(1, LINKS, { type: 'lose', percent: 10, burst: 1 });
    expect(await packets.undo(1)).toEqual({ packets: 5, bytes: 300 });

    const without = new FakeSite('TEE');
    const others = new NodePackets(without);
    await others.apply(1, LINKS, { type: 'duplicate', percent: 10 });
    expect(without.tc.pass('n1', '10.219.7.2')).toEqual(['netem limit 20000 duplicate 10%']);
    expect(await others.undo(1)).toEqual({ packetsExposed: 1, packetsDiscarded: 0 });
  });

  test('name the remedy if the kernel rejects a duplicating netem beside another', async () => {
    const site = new FakeSite('TEE');
    const packets = new NodePackets(site);
    await packets.apply(1, LINKS, { type: 'corrupt', percent: 10 });
    const refusal = 'Error: netem: cannot mix duplicating netems with other netems in tree.';
    site.tc.refuse = (_, line) => (line.includes(' duplicate ') ? refusal : undefined);
    await expect(packets.apply(2, LINKS, { type: 'duplicate', percent: 10 })).rejects.toThrow(
      /cannot duplicate packets during another link fault.*modprobe -a xt_TEE/,
    );
    expect(site.tc.pass('n1', '10.219.7.2')).toEqual([expect.stringContaining('corrupt')]);
  });

  test('support rate limits and duplication without netem, with a reason for the rest', async () => {
    const packets = new NodePackets(new FakeSite('netem'));
    expect(await packets.can('rate', 'n1')).toBe(true);
    expect(await packets.can('duplicate', 'n1')).toBe(true);
    expect(await packets.can('delay', 'n1')).toBe('the kernel has no sch_netem');
    await expect(packets.apply(1, LINKS, { type: 'corrupt', percent: 10 })).rejects.toThrow(
      'the kernel has no sch_netem',
    );
    const bare = new NodePackets(new FakeSite('netem', 'tbf', 'TEE'));
    expect(await bare.can('duplicate', 'n1')).toBe('the kernel has no sch_netem');
    expect(await bare.can('rate', 'n1')).toBe('the kernel has no sch_tbf');
  });

  test('report a transient probe failure and probe again', async () => {
    const site = new FakeSite();
    const packets = new NodePackets(site);
    site.tc.refuse = () => 'Operation not permitted';
    expect(await packets.can('rate', 'n1')).toMatch('not permitted');
    site.tc.refuse = () => undefined;
    expect(await packets.can('rate', 'n1')).toBe(true);
  });

  test('draw no conclusion from a node that currently has no network', async () => {
    const silent: Site = { addresses: () => [], run: async () => '' };
    const packets = new NodePackets(silent);
    for (const shape of ['rate', 'delay', 'duplicate'] as const)
      expect(await packets.can(shape, 'n1')).toMatch(/currently has no network/);
  });

  test('are untouched by a fault without links', async () => {
    const site = new FakeSite();
    await new NodePackets(site).apply(1, [], { type: 'rate', kbit: 64 });
    expect([...site.tc.lines, ...site.calls]).toEqual([]);
  });

  test('forget the rules and queues of a removed node', async () => {
    const site = new FakeSite();
    const packets = new NodePackets(site);
    await packets.apply(1, LINKS, { type: 'cut' });
    await packets.apply(2, LINKS, { type: 'rate', kbit: 64 });
    packets.forget('n1');
    site.calls.length = 0;
    site.tc.lines.length = 0;
    await Promise.all([packets.undo(1), packets.undo(2)]);
    expect([...site.calls, ...site.tc.lines].filter((line) => line.startsWith('n1'))).toEqual([]);
    expect(site.calls).toContain('n2: iptables-save -c -t filter');
  });
});
