/** Checks the commands that are run, using stub programs that record their invocations. */
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tmpdir } from 'node:os';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { UserError } from '../../base/user-error.ts';
import { FaultRules } from './fault-rules.ts';
import { insideNode } from './create-network.ts';
import { FakeIptables } from './fake-iptables.case.ts';
import { Machine } from '../local/machine.ts';
import { netnsSite } from './site.ts';
import { unshareCommand } from './unshare.ts';

const PATH = process.env['PATH'];
let directory: string;

/** A stub that records its arguments and stdin, prints the contents of `NAME.says`, and fails on request. */
const PROGRAM = `#!/bin/sh
input=$(cat)
{ printf '%s %s\\n' "$(basename "$0")" "$*"; printf '%s\\n' "$input" | sed 's/^/  /'; } >> "$DIR/called"
case "$*" in *"$(cat "$DIR/refuse" 2>/dev/null || echo never)"*) echo "no such place" >&2; exit 1;; esac
cat "$DIR/says" 2>/dev/null
exit 0
`;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'hermes-rules-'));
  for (const name of ['nsenter', 'ip', 'mount']) {
    writeFileSync(join(directory, name), PROGRAM.replaceAll('$DIR', directory));
    chmodSync(join(directory, name), 0o755);
  }
  process.env['PATH'] = `${directory}:${PATH}`;
});
afterEach(() => {
  process.env['PATH'] = PATH;
  rmSync(directory, { recursive: true });
});

function called(): string {
  return existsSync(join(directory, 'called'))
    ? readFileSync(join(directory, 'called'), 'utf8')
    : '';
}

function calls(what: string): string[] {
  return called()
    .split('\n')
    .filter((line) => !line.startsWith(' ') && line.includes(what));
}

describe('fault rules', () => {
  const drop = { type: 'cut' } as const;

  test('are installed, counted and removed only on the affected nodes', async () => {
    const site = new FakeIptables();
    const rules = new FaultRules(site);
    await rules.apply(2, [['n1', 'n2']], drop);
    const before = [site.rules('n1'), site.rules('n2')];
    await rules.apply(3, [['n1', 'n2']], drop);
    expect([2, 3].every((id) => rules.has(id))).toBe(true);
    expect(site.rules('n3')).toEqual([]);
    expect(await rules.undo(3)).toEqual({ packets: 4, bytes: 240 });
    expect([site.rules('n1'), site.rules('n2')]).toEqual(before);
    await rules.undo(2);
    expect([...site.rules('n1'), ...site.rules('n2')]).toEqual([]);
    expect([2, 3].some((id) => rules.has(id))).toBe(false);
  });

  test('use the expected iptables commands', async () => {
    const rules = new FaultRules(netnsSite('iptables'));
    await rules.apply(3, [['n1', 'n2']], drop);
    expect(calls('iptables-restore').toSorted()).toEqual(
      ['n1', 'n2'].map((node) =>
        [...insideNode(node), 'iptables-restore --noflush --wait 5'].join(' '),
      ),
    );
  });

  test('are rolled back everywhere if installation fails on one node', async () => {
    const site = new FakeIptables();
    const rules = new FaultRules(site);
    site.refuse = (node) => (node === 'n9' ? { why: 'no such place' } : undefined);
    await expect(rules.apply(4, [['n1', 'n9']], drop)).rejects.toThrow('no such place');
    expect(site.rules('n1')).toEqual([]);
    expect(rules.has(4)).toBe(false);
    await rules.apply(4, [['n1', 'n2']], drop);
  });

  test('are removed even if their command was killed after it took effect', async () => {
    const site = new FakeIptables();
    const rules = new FaultRules(site);
    site.refuse = (node, command) =>
      node === 'n2' && command.endsWith('restore') ? { why: 'exit 137', late: true } : undefined;
    await expect(rules.apply(4, [['n1', 'n2']], drop)).rejects.toThrow('exit 137');
    expect([...site.rules('n1'), ...site.rules('n2')]).toEqual([]);
  });

  test('are removed once a node responds again, if it did not during the rollback', async () => {
    const site = new FakeIptables();
    const rules = new FaultRules(site);
    // The installation succeeds on n1, which then stops responding too.
    site.refuse = (node, command) =>
      node === 'n2' || command.endsWith('save') ? { why: 'no response', late: true } : undefined;
    await expect(rules.apply(4, [['n1', 'n2']], drop)).rejects.toThrow('no response');
    for (const node of ['n1', 'n2']) expect(site.rules(node)).not.toEqual([]);
    expect(rules.has(4)).toBe(false);
    const { length } = site.calls;
    await expect.poll(() => site.calls.length, { timeout: 30_000 }).toBeGreaterThan(length + 1);
    site.refuse = () => undefined;
    await expect
      .poll(() => ['n1', 'n2'].flatMap((node) => site.rules(node)), { timeout: 30_000 })
      .toEqual([]);
  });

  test('can be removed again from the nodes on which removal failed', async () => {
    const site = new FakeIptables();
    const rules = new FaultRules(site);
    await rules.apply(5, [['n1', 'n2']], drop);
    site.refuse = (node) => (node === 'n2' ? { why: 'no such place' } : undefined);
    await expect(rules.undo(5)).rejects.toThrow('no such place');
    expect(rules.has(5)).toBe(true);
    site.refuse = () => undefined;
    site.calls.length = 0;
    await rules.undo(5);
    expect(site.calls).toEqual(['n2 iptables-save', 'n2 iptables-restore']);
    expect([...site.rules('n1'), ...site.rules('n2')]).toEqual([]);
    expect(rules.has(5)).toBe(false);
  });

  test('can be removed after a node has lost them', async () => {
    const site = new FakeIptables();
    const rules = new FaultRules(site);
    await rules.apply(6, [['n1', 'n2']], drop);
    site.reset('n1');
    await rules.undo(6);
    expect([...site.rules('n1'), ...site.rules('n2')]).toEqual([]);
  });

  test('are changed sequentially on each node', async () => {
    const rules = new FaultRules(netnsSite('iptables-legacy'));
    await Promise.all(
      [6, 7, 8].map((id) =>
        rules.apply(id, [['n1', 'n2']], { type: 'lose', percent: 5, burst: 1 }),
      ),
    );
    expect(calls('iptables-legacy-restore')).toHaveLength(3);
    const order = [...called().matchAll(/:HERMES-(\d)-INPUT/g)].map((match) => match[1]);
    expect(order).toEqual(['6', '7', '8']);
  });
});

describe('the network', () => {
  test('has its own namespaces, and a user namespace unless it is created by root', () => {
    expect(unshareCommand('root', ['x']).slice(0, 2)).toEqual(['unshare', '-nmpf']);
    expect(unshareCommand('user-namespace', ['x']).slice(0, 2)).toEqual(['unshare', '-Urnmpf']);
  });

  test('reports the failed step and a hint if it cannot be created', async () => {
    writeFileSync(join(directory, 'refuse'), 'tmpfs /run');
    const machine = new Machine(
      { dataRoot: directory, logDir: directory, iptables: 'iptables' },
      () => {},
    );
    const error = await machine
      .create([{ node: 'n1', ports: [] }])
      .catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(UserError);
    expect((error as UserError).message).toMatch(
      /^could not create the network namespaces: mount .* no such place/,
    );
    expect((error as UserError).hint).toContain('hermes doctor');
    expect(await machine.destroy()).toEqual([]);
  });
});

test('moves a fault to the new network of a node, and keeps its counters', async () => {
  const site = new FakeIptables();
  const rules = new FaultRules(site);
  await rules.apply(1, [['n1', 'n2']], { type: 'cut' });
  const sender = site.rules('n1');
  const receiver = site.rules('n2');
  site.reset('n2');
  site.addresses = (node) => [node === 'n2' ? '10.0.0.9' : '10.0.0.1'];
  expect([await rules.reapply('n2'), await rules.reapply('n3')]).toEqual([true, false]);
  expect(site.rules('n1')).toEqual(sender.map((rule) => rule.replace('10.0.0.2', '10.0.0.9')));
  expect(site.rules('n2')).toEqual(receiver);
  const [, counters] = await Promise.all([rules.reapply('n2'), rules.undo(1), rules.reapply('n2')]);
  expect(counters.packets).toBe(10);
  expect([...site.rules('n1'), ...site.rules('n2')]).toEqual([]);
});
