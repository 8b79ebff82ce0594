import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { NodeName } from '../../base/operation.ts';
import { waitUntil } from '../../base/timers.ts';
import type { Injection } from '../../nemesis/fault.ts';
import { StateCopy } from '../target/target-state.ts';
import type { NodeInfo } from '../target/node-info.ts';
import type { Target } from '../target.ts';
import { ProgramFaults } from './program-faults.ts';

const info = (name: NodeName): NodeInfo => ({
  name,
  run: 'r',
  host: '',
  port: 0,
  clusterState: new StateCopy(),
  listen: { host: '', port: 0, peerPort: 0 },
  dataDir: '',
  peers: [],
});

/** Injects a fault and returns its counters. */
function injectFault(
  program: ProgramFaults,
  id: number,
  kind: Injection['kind'],
  ...nodes: readonly NodeName[]
): Promise<Readonly<Record<string, number>>> {
  const shape = kind === 'clock' ? 'bump' : 'full';
  const fault = { id, kind, shape, atNs: 0, forNs: 0, nodes, links: [], params: {} };
  return program.inject(fault, nodes);
}

/**
 * Creates two nodes with fault injection points. Nodes in `down` are not running, and nodes in `unresponsive` do not respond.
 */
function lab() {
  const down = new Set<NodeName>();
  const unresponsive = new Set<NodeName>();
  const kept = new Set<NodeName>();
  const log: string[] = [];
  const createHook =
    (word: string, counters: Record<string, number>) =>
    async (node: NodeInfo, fault: Injection) => {
      if (down.has(node.name) || unresponsive.has(node.name))
        throw Object.assign(new Error('connect'), { code: 'ECONNREFUSED' });
      log.push(`${word} ${fault.id} ${node.name}`);
      return counters;
    };
  const faults = {
    apply: createHook('apply', { clockMovedUs: 400 }),
    undo: createHook('undo', { clockMovedUs: 700 }),
  };
  let target = { name: 'mine', faults } as unknown as Target;
  const program = new ProgramFaults({
    target: async () => target,
    infos: () => [info('n1'), info('n2')],
    down: async (node) => down.has(node),
    setClocks: async () => ({}),
    keptDown: (node) => kept.has(node),
    restart: async (node) => {
      log.push(`start ${node}`);
      return down.delete(node);
    },
    signal: new AbortController().signal,
  });
  const bare = (): void => {
    target = { name: 'mine' } as unknown as Target;
  };
  return { program, down, unresponsive, kept, log, bare };
}

const until = (isDone: () => boolean) => waitUntil(isDone, { intervalMs: 5 });

describe('an in-process fault', () => {
  test('is applied, measured and healed on each node, and reports the largest clock skew', async () => {
    const { program, log } = lab();
    expect(await injectFault(program, 1, 'clock', 'n1', 'n2')).toEqual({ clockMovedUs: 400 });
    expect(await program.heal(1)).toEqual({ clockMovedUs: 700 });
    expect(log.sort()).toEqual(['apply 1 n1', 'apply 1 n2', 'undo 1 n1', 'undo 1 n2']);
  });

  test('is applied to a down or starting node as soon as it responds', async () => {
    const { program, down, unresponsive, log } = lab();
    down.add('n1');
    unresponsive.add('n2');
    await injectFault(program, 1, 'clock', 'n1', 'n2');
    expect(log).toEqual([]);
    unresponsive.clear();
    await until(() => log.includes('apply 1 n2'));
    down.clear();
    await program.restarted('n1');
    expect(log).toContain('apply 1 n1');
    await program.heal(1);
  });

  test('is applied after the restart if the node dies during injection', async () => {
    const { program, unresponsive, log } = lab();
    unresponsive.add('n1');
    await Promise.all([
      injectFault(program, 1, 'disk', 'n1'),
      program.restarted('n1'),
      Promise.resolve().then(() => unresponsive.clear()),
    ]);
    await until(() => log.includes('apply 1 n1'));
    await program.heal(1);
  });

  test('leaves another fault of its kind active when it is healed', async () => {
    const { program, log } = lab();
    await injectFault(program, 1, 'clock', 'n1');
    await injectFault(program, 2, 'clock', 'n1');
    await program.heal(1);
    expect(log).toEqual(['apply 1 n1', 'apply 2 n1', 'undo 1 n1', 'apply 2 n1']);
  });

  test('fails if the target has no injection points', async () => {
    const { program, bare } = lab();
    bare();
    const message = 'mine has no fault injection points';
    await expect(injectFault(program, 1, 'disk', 'n1')).rejects.toThrow(message);
  });
});

describe('a node that crashed because of a disk fault', () => {
  test('counts as affected and is restarted when the fault is healed', async () => {
    const { program, down, log } = lab();
    await injectFault(program, 1, 'disk', 'n1');
    down.add('n1');
    program.exited('n1');
    expect(await program.heal(1)).toEqual({ died: 1, restarted: 1, clockMovedUs: 400 });
    expect(log.at(-1)).toBe('start n1');
  });

  test('is recognized as crashed even if the engine reports the exit late', async () => {
    const { program, down, unresponsive, log } = lab();
    await injectFault(program, 1, 'disk', 'n1');
    unresponsive.add('n1');
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const healed = program.heal(1);
    await vi.advanceTimersByTimeAsync(1500);
    program.exited('n1');
    down.add('n1');
    await vi.runAllTimersAsync();
    expect(await healed).toMatchObject({ died: 1, restarted: 1 });
    expect(log.at(-1)).toBe('start n1');
  });

  test('is restarted if it is down before its exit is reported', async () => {
    const { program, down } = lab();
    await injectFault(program, 1, 'disk', 'n1');
    down.add('n1');
    setTimeout(() => program.exited('n1'), 50);
    expect(await program.heal(1)).toMatchObject({ died: 1, restarted: 1 });
  });

  test('stays down while another fault keeps it down', async () => {
    const { program, down, kept, log } = lab();
    await injectFault(program, 1, 'disk', 'n1');
    down.add('n1');
    kept.add('n1');
    program.exited('n1');
    expect(await program.heal(1)).toMatchObject({ died: 1 });
    expect(log).not.toContain('start n1');
  });

  test('is not confused with a node that something else stopped', async () => {
    const { program, down, log } = lab();
    await injectFault(program, 1, 'disk', 'n1');
    down.add('n1');
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const healed = program.heal(1);
    await vi.runAllTimersAsync();
    expect(await healed).not.toHaveProperty('died');
    expect(log).not.toContain('start n1');
  });
});

test('does not reapply a fault to the node that is restarted when the fault is healed', async () => {
  const down = new Set<NodeName>();
  const log: string[] = [];
  const did = (word: string) => async (): Promise<Record<string, number>> => {
    log.push(word);
    return {};
  };
  const target = {
    name: 'mine',
    faults: { apply: did('apply'), undo: did('undo') },
  } as unknown as Target;
  const program: ProgramFaults = new ProgramFaults({
    target: async () => target,
    infos: () => [info('n1')],
    down: async (node) => down.has(node),
    setClocks: async () => ({}),
    keptDown: () => false,
    // Like a real driver, this reports the start before it returns.
    restart: async (node) => {
      down.delete(node);
      await program.restarted(node);
      return true;
    },
    signal: new AbortController().signal,
  });
  await injectFault(program, 1, 'disk', 'n1');
  down.add('n1');
  program.exited('n1');
  expect(await program.heal(1)).toEqual({ died: 1, restarted: 1 });
  expect(log).toEqual(['apply']);
});
