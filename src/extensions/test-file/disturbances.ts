/** Remembers what has disturbed the services of an application, and decides whether that explains an exit. */
import type { NodeName } from '../../base/operation.ts';
import {
  type Circumstances,
  type Exit,
  type ExitEvent,
  assessExit,
} from '../../cluster/exits/assess-exit.ts';
import { type Fault, type FaultKind, isLongOutage } from '../../nemesis/fault.ts';

export interface Disturbance {
  /** A noun phrase, such as `the restart of redis`. */
  readonly text: string;
  /** The services that it acts on, and those whose connections it disturbs. */
  readonly targets: readonly NodeName[];
  readonly disconnected: readonly NodeName[];
  /** Whether it only delays requests, and closes no connection. */
  readonly isDelay: boolean;
}

/** A service may exit this long after its connection was disturbed. */
export const EXIT_GRACE_MS = 2000;
const NETWORK_KINDS: readonly FaultKind[] = ['disconnect', 'loss', 'link', 'messages'];
const DELAYING_KINDS: readonly FaultKind[] = ['pause', 'throttle', 'partition', 'loss', 'link'];

export function describeDisturbance(fault: Omit<Fault, 'id' | 'atNs' | 'forNs'>): Disturbance {
  const { kind, shape, nodes, links } = fault;
  const targets = [nodes].flat();
  const builtIn = isLongOutage(fault) ? 'long outage' : kind;
  const name = kind === 'custom' ? `fault "${shape}"` : builtIn;
  const text = `the ${name}${kind === 'custom' || targets.length === 0 ? '' : ` of ${targets.join(', ')}`}`;
  // A service must survive the loss of a client.
  const isNetwork = NETWORK_KINDS.includes(kind) && shape !== 'clients';
  const isDelay =
    kind === 'disk' ? shape === 'slow' : DELAYING_KINDS.includes(kind) && shape !== 'restart';
  return { text, targets, disconnected: [...links.flat(), ...(isNetwork ? targets : [])], isDelay };
}

export class Disturbances {
  /** The services that exit by design after a delay, for example because they have lost a lease. */
  readonly mayExit: readonly NodeName[];
  readonly #application: readonly NodeName[];
  readonly #nowMs: () => number;
  /** When each disturbance ended, which is infinite while it lasts. */
  readonly #endsMs = new Map<Disturbance, number>();
  readonly #connections = new Set<string>();

  constructor(
    application: readonly NodeName[],
    nowMs: () => number,
    mayExit: readonly NodeName[] = [],
  ) {
    this.mayExit = mayExit;
    this.#application = application;
    this.#nowMs = nowMs;
  }

  /** One part of the application depends on another only if it was seen to connect to it. */
  addConnection(from: NodeName, to: NodeName): void {
    this.#connections.add(`${from} ${to}`);
  }

  /** Returns the function that ends the disturbance. */
  begin(disturbance: Disturbance): () => void {
    this.#endsMs.set(disturbance, Infinity);
    return () => void this.#endsMs.set(disturbance, this.#nowMs());
  }

  /** Returns the latest disturbance that may cause an exit of the service now. One that closes connections precedes a delay. */
  explain(service: NodeName): Disturbance | undefined {
    if (!this.#application.includes(service)) return undefined;
    // A service also loses its lease while it is paused itself.
    const outlastsLease = ({ isDelay, targets }: Disturbance): boolean =>
      isDelay && targets.includes(service) && this.mayExit.includes(service);
    const causes = this.#list(EXIT_GRACE_MS).filter(
      (each) => this.#affects(each, service) || outlastsLease(each),
    );
    return causes.findLast(({ isDelay }) => !isDelay) ?? causes.at(-1);
  }

  /** Adds the result of `explain` to the circumstances of an exit. */
  assess(exit: Exit, cause: Pick<Disturbance, 'text' | 'isDelay'> | undefined): ExitEvent {
    const text = cause && `during ${cause.text}, and was restarted`;
    const added: Circumstances = cause?.isDelay ? { delay: text } : { dependency: text };
    // The declaration is no reason for an exit by itself.
    const listed = this.mayExit.includes(exit.node) && (text ?? exit.circumstances?.restart);
    return assessExit(exit, { ...added, listed });
  }

  isTarget(service: NodeName): boolean {
    return this.#list(0).some(({ targets }) => targets.includes(service));
  }

  /** Returns whether a fault is active on the service or on one of its dependencies, so that it might not start. */
  isBlocked(service: NodeName): boolean {
    return (
      this.isTarget(service) ||
      this.#list(0).some((each) => each.targets.length > 0 && this.#affects(each, service))
    );
  }

  #list(graceMs: number): Disturbance[] {
    const nowMs = this.#nowMs();
    return [...this.#endsMs].flatMap(([each, endMs]) => (endMs + graceMs > nowMs ? each : []));
  }

  #affects({ targets, disconnected }: Disturbance, service: NodeName): boolean {
    const isDependency = (node: NodeName): boolean =>
      !this.#application.includes(node) || this.#connections.has(`${service} ${node}`);
    return disconnected.includes(service) || targets.some(isDependency);
  }
}
