/** Runs pipelines through the server's `Sequencer` on simulated replicas, and checks their histories. */
import { describe, expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { latin1Bytes } from '../../base/encodings.ts';
import type { NodeId, Op, Result, StringCommand } from '../../base/operation.ts';
import { random } from '../../base/random.ts';
import { retainCommand } from '../codec/borrowed-command.ts';
import { hermes } from '../protocols/hermes/hermes.ts';
import { generateScenario } from '../protocols/protocol.case.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { DONE, failure } from '../protocols/results.ts';
import type { Driver } from '../sim/driver.ts';
import { drawMembership } from '../sim/membership.case.ts';
import { RELIABLE_LINK } from '../sim/network.case.ts';
import type { Scenario } from '../sim/scenario.case.ts';
import { createDriver, scheduleFaults } from '../sim/simulate.case.ts';
import { World } from '../sim/world.ts';
import { type ClientRequest, SingleCommandRequest } from './client-request.ts';
import { createPipelineGenerator, PipelinedHistory, toNumber } from './pipelines.case.ts';
import { Sequencer } from './sequencer.ts';

const SEEDS = cases(80, 10);
const KEYS = ['k0', 'k1', 'k2'];

/** A simulated cluster that passes the results of the state machines to the requests of a server. */
class ServedWorld extends World {
  readonly requests = new Map<number, { readonly node: NodeId; readonly request: ClientRequest }>();

  override respond(id: number, result: Result): void {
    const pending = this.requests.get(id);
    const isGroup = pending?.request.pipeline !== undefined && result.type === 'integer';
    super.respond(id, isGroup ? DONE : result);
    this.requests.delete(id);
    pending?.request.take(result);
  }

  override crash(node: NodeId, synced?: boolean): boolean {
    for (const [id, pending] of this.requests)
      if (pending.node === node) this.respond(id, failure('UNKNOWN', 'connection lost'));
    return super.crash(node, synced);
  }
}

class PipelinedRun {
  readonly history = new PipelinedHistory();
  readonly driver: Driver;
  readonly #world: ServedWorld;
  readonly #deadlineUs: number;
  #connections = 0;

  constructor(protocol: Protocol, scenario: Scenario, deadlineUs: number) {
    const keys = KEYS.map(() => 'register' as const);
    // The simulator's own requests have no pipeline, so it is added on the way to the state machine.
    const step: Protocol['machine']['step'] = (state, input, nowUs, out) => {
      if (input.kind !== 'request') return protocol.machine.step(state, input, nowUs, out);
      const pipeline = this.#world.requests.get(input.id)?.request.pipeline?.map(retainCommand);
      protocol.machine.step(state, { ...input, pipeline }, nowUs, out);
    };
    const served = { ...protocol, machine: { ...protocol.machine, step } };
    this.#world = new ServedWorld(served, { ...scenario.world, keys }, { checkEvery: 0 });
    const driver = (this.driver = createDriver(this.#world, scenario));
    scheduleFaults(driver, scenario);
    this.#deadlineUs = deadlineUs;
  }

  /** Returns a function that sends a pipeline, and then reports whether the server has kept the connection open. */
  connect(
    node: NodeId,
    isOrdered: boolean,
  ): (commands: readonly StringCommand[], done?: (isOpen: boolean) => void) => void {
    const connection = this.#connections++;
    const sink = {
      pipelining: this.#world.protocol,
      hasCapacity: () => true,
      submit: (request: ClientRequest) => this.#submit(node, request),
    };
    const advance = (): void => this.#defer(node, () => sequencer.advance());
    const sequencer = new Sequencer(sink, { isOrdered }, advance);
    return (commands, done) => {
      let missing = commands.length;
      for (const command of commands) {
        const record = this.history.invoke(connection, command);
        const decided = (_: unknown, result?: Result): void => {
          record(result as Result);
          sequencer.complete(result?.type === 'error' ? result : undefined);
          if (--missing === 0)
            this.#defer(node, () => done?.(!sequencer.hasFailed || sequencer.recover()));
        };
        sequencer.add(new SingleCommandRequest({ decided }, 2, command, () => {}));
      }
      advance();
    };
  }

  #defer(node: NodeId, callback: () => void): void {
    this.driver.at(this.#world.atUs, () => this.driver.whenRunning(node, callback));
  }

  #submit(node: NodeId, request: ClientRequest): void {
    const world = this.#world;
    if (world.hosts[node]?.up !== true) return request.take(failure('NOTSERVING', 'down'));
    world.requests.set(world.stepId + 1, { node, request });
    world.request(node, 0, toOp(retainCommand(request.command) as StringCommand), this.#deadlineUs);
  }
}

function toOp(command: StringCommand): Op {
  const key = KEYS.indexOf(command.key);
  if (command.f === 'add') return { f: 'add', key, value: Number(command.delta) };
  if (!('value' in command)) return { f: 'read', key, value: null };
  return { f: command.f === 'set' ? 'write' : command.f, key, value: toNumber(command.value) };
}

/** Runs three clients while the scenario's faults occur. A client whose connection is closed moves to another node. */
function runPipelines(
  protocol: Protocol,
  scenario: Scenario,
  isOrdered: boolean,
): PipelinedHistory {
  const rng = random(scenario.seed).split('pipelines');
  const unitUs = scenario.backOffUs as number;
  const run = new PipelinedRun(protocol, scenario, rng.pick([1, 5, 30]) * unitUs);
  const { driver, history } = run;
  const nextPipeline = createPipelineGenerator(rng, KEYS, protocol.operations.includes('add'));
  const connect = () => run.connect(rng.below(scenario.world.nodes), isOrdered);
  const isDone = (): boolean => history.count('ok') >= 60 || history.count('info') >= 8;
  let activeClients = 3;
  const loop = (send: ReturnType<typeof connect>): void => {
    if (isDone() || history.calls.length > 300) {
      activeClients--;
      return;
    }
    send(nextPipeline(), (isOpen) => {
      const waitUs = rng.below(1 + (isOpen && isOrdered ? scenario.thinkUs : unitUs));
      driver.at(driver.world.atUs + waitUs, () => loop(isOpen ? send : connect()));
    });
  };
  for (let client = 0; client < activeClients; client++) loop(connect());
  driver.run(1000 * unitUs, () => activeClients === 0);
  expect(driver.world.failure).toBeUndefined();
  return history;
}

function expectOrder(protocol: Protocol, drawScenario: (seed: number) => Scenario): void {
  const totals = { ok: 0, fail: 0, info: 0 };
  for (let seed = 1; seed <= SEEDS; seed++) {
    const history = runPipelines(protocol, drawScenario(seed), true);
    expect(history.check(), `seed ${seed}`).toBeUndefined();
    for (const type of ['ok', 'fail', 'info'] as const) totals[type] += history.count(type);
  }
  expect(totals.ok).toBeGreaterThan(10 * SEEDS);
  expect(Math.min(totals.fail, totals.info)).toBeGreaterThan(0);
}

function findSeed(isInvalid: (seed: number) => boolean): number | undefined {
  return Array.from({ length: 100 }, (_, i) => i + 1).find(isInvalid);
}

const timeout = 60_000 + 400 * SEEDS;

describe.each(PROTOCOL_NAMES)('%s', (name) => {
  const protocol = loadProtocol(name) as Protocol;
  const modes = protocol.modes.filter(({ promises }) => promises.includes('linearizable'));

  test.each(modes)('keeps the order of each connection in mode $name', { timeout }, (mode) =>
    expectOrder(protocol, (seed) => generateScenario(protocol, seed, mode.name)),
  );

  test('fails the check without ordering', () => {
    const isInvalid = (seed: number): boolean =>
      runPipelines(protocol, generateScenario(protocol, seed), false).check() !== undefined;
    expect(findSeed(isInvalid)).toBeDefined();
  });
});

test('Hermes keeps the order through crashes and view changes', { timeout }, () =>
  expectOrder(hermes, (seed) => drawMembership(seed)),
);

test('two pipelines of writes can form a cycle on reliable links, unless they are ordered', () => {
  const set = (key: string, value: string): StringCommand => ({
    f: 'set',
    key,
    value: latin1Bytes(value),
  });
  const isInvalid = (seed: number, isOrdered: boolean): boolean => {
    const drawn = generateScenario(hermes, seed);
    const links = drawn.links.map(() => RELIABLE_LINK);
    const run = new PipelinedRun(hermes, { ...drawn, links, disturbances: [] }, 1_000_000);
    const wait = (): void => run.driver.run(run.driver.world.atUs + 500_000, () => false);
    wait();
    run.connect(0, isOrdered)([set('k0', '1'), set('k1', '1')]);
    run.connect(1, isOrdered)([set('k1', '2'), set('k0', '2')]);
    wait();
    run.connect(2, true)(KEYS.map((key) => ({ f: 'get', key })));
    wait();
    expect(run.history.count('ok')).toBe(7);
    return run.history.check() !== undefined;
  };
  const seed = findSeed((each) => isInvalid(each, false));
  expect(seed).toBeDefined();
  expect(isInvalid(seed as number, true)).toBe(false);
});
