/**
 * The clients of a scenario. Each sends a request to its node, waits for the response and a think time, and repeats.
 */
import type { Op, Outcome } from '../../base/operation.ts';
import { BACK_OFF } from '../../base/outcomes.ts';
import { random, type Random } from '../../base/random.ts';
import type { Driver } from './driver.ts';
import { Requests } from './requests.case.ts';
import type { Scenario } from './scenario.case.ts';

/** The round-trip time to assume if the protocol has no estimate. */
const ROUND_TRIP_US = 1000;

export class SimulatedClients {
  readonly #driver: Driver;
  readonly #scenario: Scenario;
  readonly #requests: Requests;
  readonly #random: Random;
  readonly #pending = new Map<number, { readonly client: number; readonly op: Op }>();
  /** The number of times that each client has switched nodes. */
  readonly #moves: number[] = [];
  #left: number;

  constructor(driver: Driver, scenario: Scenario) {
    const rng = random(scenario.seed);
    this.#driver = driver;
    this.#scenario = scenario;
    this.#requests = new Requests(
      scenario.world.keys,
      scenario.mix,
      rng.split('requests of clients'),
    );
    this.#random = rng.split('thinking');
    this.#left = scenario.requests;
    driver.responded = (request, outcome) => this.#onResponse(request, outcome);
    for (let client = 0; client < scenario.clients; client++) this.#scheduleRequest(client);
  }

  /** Whether all requests have been issued and completed. */
  get done(): boolean {
    return this.#left === 0 && this.#driver.world.ledger.open.size === 0;
  }

  #scheduleRequest(client: number): void {
    const { thinkUs } = this.#scenario;
    const wait = thinkUs === 0 ? 0 : this.#random.below(thinkUs);
    this.#driver.at(this.#driver.world.atUs + wait, () => this.#sendRequest(client));
  }

  /** Moves a rejected client to the next node after a backoff. */
  #failOver(client: number): void {
    const { backOffUs, world } = this.#scenario;
    this.#moves[client] = (this.#moves[client] ?? 0) + 1;
    if (backOffUs !== undefined) this.#left++;
    const waitUs = backOffUs ?? world.timing['roundTripUs'] ?? ROUND_TRIP_US;
    this.#driver.at(this.#driver.world.atUs + waitUs, () => this.#sendRequest(client));
  }

  #sendRequest(client: number): void {
    if (this.#left === 0) return;
    const { world } = this.#driver;
    const { deadlineUs, patienceUs, thinkUs } = this.#scenario;
    const { homes, world: config } = this.#scenario;
    const node = ((client % homes) + (this.#moves[client] ?? 0)) % config.nodes;
    const id = world.stepId + 1;
    const op = this.#requests.next();
    // Register the request first, because the response may arrive within the same step.
    this.#pending.set(id, { client, op });
    if (world.request(node, client, op, deadlineUs)) {
      this.#left--;
      if (patienceUs > 0) this.#driver.at(world.atUs + patienceUs, () => world.gone(id));
    } else {
      this.#pending.delete(id);
      this.#driver.at(world.atUs + Math.max(1000, thinkUs), () => this.#sendRequest(client));
    }
  }

  #onResponse(request: number, outcome: Outcome): void {
    const pending = this.#pending.get(request);
    if (!pending) return;
    this.#pending.delete(request);
    this.#requests.observe(pending.op, outcome);
    if (outcome.type === 'fail' && BACK_OFF.has(outcome.error.split(' ')[0] as string))
      this.#failOver(pending.client);
    else this.#scheduleRequest(pending.client);
  }
}
