/** RF-20 under arbitrary membership commands, among kills and elections. The oracle observes only messages and log entries. */
import { describe, expect, test } from 'vitest';
import { cases, TEST_SEED } from '../../base/cases.case.ts';
import { nodeName } from '../../base/node-name.ts';
import { random } from '../../base/random.ts';
import { type Protocol, scaledTiming } from '../protocols/protocol.ts';
import { loadProtocol } from '../protocols/protocols.ts';
import type { LogEntry } from '../protocols/rsm/log.ts';
import { isMajority, type Members } from '../protocols/rsm/members.ts';
import type { LogState } from '../protocols/rsm/state.ts';
import { Driver } from './driver.ts';
import { RELIABLE_LINK } from './network.case.ts';
import { Network } from './network.ts';
import { World } from './world.ts';

const MS = 1000;
const MAX_DELAY_US = 20 * MS;
/** Three nodes are the initial members and two may join. Commands also name two that do not exist. */
const NODES = 5;
const NAMES = Array.from({ length: NODES + 2 }, (_, id) => nodeName(id));

interface Command {
  readonly id: number;
  readonly node: number;
  readonly words: readonly string[];
  cancelledUs?: number;
}

/** Lets the simulator send the command that a host submits when a client has disconnected. */
function withCancel(protocol: Protocol): Protocol {
  const admin: Protocol['admin'] = (words) =>
    words[0] === 'CANCEL' ? protocol.cancelCommand!(Number(words[1])) : protocol.admin!(words);
  return { ...protocol, admin };
}

function start(protocol: Protocol, seed: number, nodes = NODES) {
  const config = { nodes, acceptors: 3, seed, bugs: [], options: {}, keys: ['register'] as const };
  const world = new World(protocol, { ...config, timing: scaledTiming(protocol) });
  const link = { ...RELIABLE_LINK, spanUs: MAX_DELAY_US - RELIABLE_LINK.minUs };
  const driver = new Driver(world, new Network(NAMES.length, link, random(seed)));
  const replies = new Map<number, string>();
  driver.ordered = (id, result) =>
    void replies.set(id, result.type === 'error' ? `${result.code} ${result.message}` : 'OK');
  const status = (node: number) =>
    protocol.machine.status(world.hosts[node]!.state, world.nowUs(node));
  const send = (node: number, line: string): number => {
    world.admin(node, line.split(' '));
    return world.stepId;
  };
  const wait = (ms: number): void => driver.run(world.atUs + ms * MS, () => false);
  return { world, driver, replies, status, send, wait };
}

function listConfigurations(s: LogState & { waiting?: LogEntry[] }): Members[] {
  return [...s.entries, ...(s.waiting ?? [])].flatMap(({ members }) => members ?? []);
}

function runCommands(base: Protocol, seed: number) {
  const commands = new Map<string, Command>();
  /** For each receiver and sender, the step in which the latest delivered message was sent. */
  const latestSent = new Map<string, number>();
  const violations: string[] = [];
  let proposals = 0;
  const step: Protocol['machine']['step'] = (s: LogState, input, nowUs, out) => {
    const { self } = s.config;
    const local = () => ({ who: self, life: s.incarnation, number: s.pendingChange?.number });
    const isTick = input.kind === 'timer' && input.timer === 'tick';
    const isRequest = input.kind === 'message' && input.message.kind === 'WISH';
    const waiting = isRequest ? input.message : local();
    const before = listConfigurations(s);
    base.machine.step(s, input, nowUs, out);
    if (!isTick && !isRequest && input.kind !== 'admin') return;
    const members = listConfigurations(s).find((each) => !before.includes(each));
    if (members === undefined) return;
    proposals++;
    const command: Pick<Command, 'id' | 'words' | 'cancelledUs'> =
      input.kind === 'admin'
        ? { id: input.id, words: [input.command.f] }
        : commands.get(`${waiting.who} ${waiting.life} ${waiting.number}`)!;
    const hasResponded = (id: number) =>
      id === self || (latestSent.get(`${self} ${id}`) ?? 0) > command.id;
    if (!isMajority(members, hasResponded))
      violations.push(`no quorum: ${command.words.join(' ')}`);
    // A request may be forwarded once.
    if (world.atUs > (command.cancelledUs ?? Infinity) + 2 * MAX_DELAY_US)
      violations.push(`cancelled: ${command.words.join(' ')}`);
  };
  const protocol = withCancel({ ...base, machine: { ...base.machine, step } });
  const { world, driver, replies, status, send, wait } = start(protocol, seed);
  driver.received = ({ to, from, cause }) => void latestSent.set(`${to} ${from.id}`, cause);
  const source = random(`${seed}/operator`);
  const drawLine = (): string =>
    source.pick([
      'JOIN',
      'JOIN',
      'LEAVE',
      'LEAD',
      `REMOVE ${source.pick(NAMES)}`,
      `MEMBERS ${[source.pick(NAMES), ...NAMES.filter(() => source.chance(1, 3))].join(' ')}`,
    ]);
  let cancelled = 0;
  for (let i = 0; i < 60; i++) {
    wait(source.pick([0, 30, 150, 700]));
    const leader = world.hosts.find(({ id, up }) => up && status(id).leader === id)?.id;
    const node = source.chance(1, 3) && leader !== undefined ? leader : source.below(NODES);
    const host = world.hosts[node]!;
    const open = [...commands.values()].findLast(
      (each) => each.node === node && !replies.has(each.id),
    );
    if (!host.up) world.restart(node);
    else if (source.chance(1, 6)) world.crash(node);
    else if (open !== undefined && open.cancelledUs === undefined && source.chance(1, 2)) {
      open.cancelledUs = world.atUs;
      cancelled++;
      send(node, `CANCEL ${open.id}`);
    } else {
      const line = drawLine();
      const id = send(node, line);
      const { pendingChange, incarnation } = host.state as LogState;
      const command = { id, node, words: line.split(' ') };
      if (
        pendingChange?.id === id &&
        !commands.has(`${node} ${incarnation} ${pendingChange.number}`)
      )
        commands.set(`${node} ${incarnation} ${pendingChange.number}`, command);
    }
  }
  // No command may have made the cluster depend on a node that does not exist.
  for (const { id } of world.hosts) world.restart(id);
  wait(10_000);
  const leader = world.hosts.find(
    ({ id }) => status(id).leader === id && status(id).state === 'serving',
  );
  if (leader === undefined) violations.push('no leader after all nodes have restarted');
  else if (status(leader.id).members.some(({ id }) => id >= NODES))
    violations.push('an absent member');
  if (world.failure !== undefined) violations.push(JSON.stringify(world.failure));
  return { violations, proposals, cancelled };
}

describe.each(['raft', 'paxos', 'zab'])('%s', (name) => {
  const protocol = loadProtocol(name) as Protocol;

  test('proposes a change only if a quorum of it has responded since, and its client waits', () => {
    const total = { proposals: 0, cancelled: 0 };
    const seeds = cases(200, 15);
    for (let seed = TEST_SEED; seed < TEST_SEED + seeds; seed++) {
      const { violations, proposals, cancelled } = runCommands(protocol, seed);
      expect(violations, `seed ${seed}`).toEqual([]);
      total.proposals += proposals;
      total.cancelled += cancelled;
    }
    expect(Math.min(total.proposals, total.cancelled)).toBeGreaterThan(seeds);
  }, 300_000);

  test('states the outcome of each removal', () => {
    const { world, replies, status, send, wait } = start(protocol, 1, 3);
    wait(3000);
    const leader = status(0).leader as number;
    const [follower, dead] = [0, 1, 2].filter((id) => id !== leader) as [number, number];
    const remove = (at: number, node: number): string | undefined => {
      const id = send(at, `REMOVE ${nodeName(node)}`);
      wait(1500);
      return replies.get(id);
    };
    expect(remove(follower, dead)).toBe(
      `ABORTED this replica does not lead; ${nodeName(leader)} does`,
    );
    expect(remove(leader, 6)).toBe('ABORTED n7 is not one of the members n1 n2 n3');
    // The node has only just failed, so it still counts as responsive.
    world.crash(dead);
    expect(remove(leader, follower)).toMatch(
      `lose the quorum, because there is no response from ${nodeName(dead)}`,
    );
    expect(remove(leader, dead)).toBe('OK');
    expect(remove(leader, leader)).toBe('OK');
    wait(3000);
    expect(remove(follower, follower)).toMatch('is the only voter');
  });
});

test.each(['hermes', 'craq'])(
  '%s cancels an abandoned LEAVE that has not been proposed',
  (name) => {
    const { world, replies, status, send, wait } = start(
      withCancel(loadProtocol(name) as Protocol),
      1,
      3,
    );
    wait(1000);
    for (const node of [1, 2]) world.crash(node);
    const id = send(0, 'LEAVE');
    wait(2000);
    send(0, `CANCEL ${id}`);
    for (const node of [1, 2]) world.restart(node);
    wait(20_000);
    expect(replies.get(id)).toMatch(/^UNKNOWN .* cancelled/);
    expect([0, 1, 2].map((node) => status(node).state)).toEqual(['serving', 'serving', 'serving']);
  },
);
