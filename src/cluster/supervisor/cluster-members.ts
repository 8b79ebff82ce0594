/** Changes the membership of a real cluster through its target, and restarts the nodes that exit because of a change. */
import { raceAbort } from '../../base/aborted.ts';
import { describeError } from '../../base/client-error.ts';
import { nodeId } from '../../base/node-name.ts';
import type { NodeName, NodeStatus } from '../../base/operation.ts';
import { redactLog } from '../../base/secrets.ts';
import { abortAfter, sleep, waitAtMost, waitUntil } from '../../base/timers.ts';
import type { Members, MemberTraits } from '../../nemesis/fault-site.ts';
import {
  describeProblem,
  JOIN_TIMEOUT_MS,
  LEAVE_TIMEOUT_MS,
} from '../../nemesis/kinds/member-restoration.ts';
import { fromPromise, type Work } from '../../nemesis/work.ts';
import { type ExitEvent, assessExit } from '../exits/assess-exit.ts';
import { findNode } from '../find-node.ts';
import type { SystemEvent } from '../system.ts';
import type { MemberChanges, Target } from '../target.ts';
import { getSpec, isReplica } from '../target/target-spec.ts';
import type { Cluster } from './cluster.ts';
import { fetchStatuses } from './fetch-statuses.ts';
import { LATE_REQUEST_MS } from './program-faults.ts';

export interface MembersContext {
  readonly cluster: Cluster;
  target(): Promise<Target>;
  /** This signal is aborted when the cluster is stopping. */
  readonly signal: AbortSignal;
  keptDown(node: NodeName): boolean;
  emit(event: SystemEvent): void;
}

/** A node that has been added or asked to leave, and has not joined since. */
interface Absence {
  /** The requests with a recipient, which `cancel` aborts. */
  readonly requests: Promise<unknown>[];
  cancel: AbortController;
  /** Whether the node is certainly not a member. */
  isOut: boolean;
  /** Whether a call of `leave` may have gone unanswered, so that the system may still execute it. */
  hasOpenRequest: boolean;
  /** The time until which the node may still be about to exit because of its removal. */
  exitsUntilMs: number;
  /** Whether the node started or will start with an empty directory. */
  isEmpty: boolean;
  /** Whether the node has been emptied, or has exited as expected and may start again as it is. */
  needsStart: boolean;
  hasCrashed?: boolean;
  lastError?: string;
}

const RETRY_DELAY_MS = 100;
/** A node that exits until the others have admitted it is started at most this often. */
const RESTART_INTERVAL_MS = 300;

/** `join` and `leave` are retried until they succeed. They yield false on timeout or when the cluster is stopping. */
export class ClusterMembers implements Members {
  readonly #context: MembersContext;
  readonly #absences = new Map<NodeName, Absence>();
  /** The nodes that have rejoined with their data, in which they may find their own removal at any time. */
  readonly #returnedWithData = new Set<NodeName>();
  #traits: MemberTraits | undefined;

  constructor(context: MembersContext) {
    this.#context = context;
  }

  /** The nodes that may not be members, and therefore need not respond. */
  get absent(): NodeName[] {
    return [...this.#absences.keys()];
  }

  /** Adds a change of the membership to the circumstances of an exit. The next join restarts a node that it excuses. */
  reviewExit(exit: ExitEvent): ExitEvent {
    const { node } = exit;
    if (this.#traits?.isBuiltIn !== false) return exit;
    const absence = this.#absences.get(node);
    if (absence !== undefined) {
      const assessed = assessExit(exit, { membership: 'during a change of its membership' });
      absence.hasCrashed = assessed.type === 'exit';
      absence.needsStart = !absence.hasCrashed && (absence.isEmpty || !this.#traits.returnsEmpty);
      return assessed;
    }
    if (exit.code !== 0 || !this.#returnedWithData.has(node)) return exit;
    this.#markAbsent(node);
    this.reportMissing(node, 'exited after it had rejoined');
    return assessExit(exit, { membership: 'after it had rejoined' });
  }

  describe(): Work<MemberTraits> {
    return fromPromise(() => this.#loadChanges().then(() => this.#traits as MemberTraits));
  }

  view(): Work<Pick<NodeStatus, 'epoch' | 'members'>> {
    return fromPromise(() => this.#loadChanges().then(() => this.#fetchView()));
  }

  join(node: NodeName, timeoutMs: number = JOIN_TIMEOUT_MS): Work<boolean> {
    return fromPromise(async () => {
      const absence = this.#markAbsent(node);
      await this.#cancelRequests(absence);
      absence.isOut = false;
      if (!(await this.#join(node, absence, timeoutMs))) return false;
      // A late request or a late exit would undo the join.
      const waitMs = measureLateEffectsMs(absence);
      if (waitMs > 0) {
        await sleep(waitMs);
        if (!(await this.#join(node, absence, timeoutMs))) return false;
      }
      this.#absences.delete(node);
      if (absence.isEmpty) this.#context.cluster.configure(node, await this.#context.target());
      else this.#returnedWithData.add(node);
      return true;
    });
  }

  leave(node: NodeName, timeoutMs: number = LEAVE_TIMEOUT_MS): Work<boolean> {
    return fromPromise(async () => {
      const absence = this.#markAbsent(node);
      await this.#cancelRequests(absence);
      const hasLeft = await this.#retry(absence, timeoutMs, (signal) =>
        this.#leave(node, absence, signal),
      );
      if (!hasLeft) absence.hasOpenRequest = true;
      return hasLeft;
    });
  }

  requestRemoval(node: NodeName, recipient: NodeName): Work<boolean> {
    return fromPromise(() => {
      const absence = this.#markAbsent(node);
      const signal = AbortSignal.any([absence.cancel.signal, this.#abortAfter(LEAVE_TIMEOUT_MS)]);
      const request = this.#leave(node, absence, signal, recipient).catch(() => false);
      absence.requests.push(request);
      absence.hasOpenRequest = true;
      return request;
    });
  }

  has(node: NodeName, wanted: boolean): Work<boolean> {
    return fromPromise(async () => {
      // Without statuses, the result of the target's own operation is the only evidence.
      if ((await this.#context.target()).status === undefined)
        return wanted || this.#absences.get(node)?.isOut === true;
      const matches = async (): Promise<boolean> =>
        (await this.#fetchView()).members.some(({ id }) => id === nodeId(node)) === wanted;
      const signal = this.#abortAfter(LEAVE_TIMEOUT_MS);
      return waitUntil(matches, { intervalMs: RETRY_DELAY_MS, signal });
    });
  }

  add(): Work<NodeName> {
    return fromPromise(async () => {
      const { cluster, target } = this.#context;
      await this.#loadChanges();
      const prepare = (node: NodeName): NodeName[] => {
        this.#markAbsent(node).isEmpty = true;
        return this.#listMembers(node);
      };
      return (await cluster.add(await target(), prepare)).name;
    });
  }

  remove(node: NodeName): Work<void> {
    return fromPromise(async () => {
      await this.#context.cluster.remove(node);
      this.#absences.delete(node);
    });
  }

  erase(node: NodeName): Work<void> {
    return fromPromise(async () => {
      const absence = this.#markAbsent(node);
      await this.#awaitForgotten(node, absence);
      // A late request must arrive while the node is not a member.
      const waitMs = absence.hasOpenRequest ? LATE_REQUEST_MS : 0;
      await Promise.all([this.#context.cluster.erase([node]), sleep(waitMs)]);
      Object.assign(absence, { isEmpty: true, needsStart: true, hasCrashed: false });
      Object.assign(absence, { hasOpenRequest: false, exitsUntilMs: 0 });
      this.#returnedWithData.delete(node);
      await this.#prepareStart(node);
    });
  }

  getLastError(node: NodeName): string | undefined {
    return this.#absences.get(node)?.lastError;
  }

  reportMissing(node: NodeName, problem: string): void {
    const { isBuiltIn, returnsEmpty } = this.#traits as MemberTraits;
    if (isBuiltIn) return;
    const text = describeProblem(this, node, problem);
    this.#context.emit({ type: 'missing', node, text, returnsEmpty });
  }

  #markAbsent(node: NodeName): Absence {
    return this.#absences.getOrInsertComputed(node, () => ({
      requests: [],
      cancel: new AbortController(),
      isOut: false,
      hasOpenRequest: false,
      exitsUntilMs: 0,
      isEmpty: false,
      needsStart: false,
    }));
  }

  /**
   * Lets the open requests finish, and aborts those that take long. A target that ignores the signal may then still be
   * sending its request, which must not follow the next change.
   */
  async #cancelRequests(absence: Absence): Promise<void> {
    const requests = Promise.all(absence.requests.splice(0));
    await waitAtMost(LATE_REQUEST_MS, requests);
    absence.cancel.abort();
    absence.cancel = new AbortController();
    await waitAtMost(LEAVE_TIMEOUT_MS, requests);
  }

  async #leave(
    node: NodeName,
    absence: Absence,
    signal: AbortSignal,
    recipient?: NodeName,
  ): Promise<boolean> {
    const changes = await this.#loadChanges();
    const { infos } = this.#context.cluster;
    const via = recipient === undefined ? undefined : findNode(infos, recipient);
    await changes.leave(findNode(infos, node), signal, via);
    absence.isOut = true;
    if (this.#traits?.isBuiltIn === false)
      absence.exitsUntilMs = performance.now() + LATE_REQUEST_MS;
    return true;
  }

  /** A timeout is no error, because a node that then cannot rejoin is emptied once more. */
  async #awaitForgotten(node: NodeName, absence: Absence): Promise<void> {
    const changes = await this.#loadChanges();
    const info = findNode(this.#context.cluster.infos, node);
    const isForgotten = async (signal: AbortSignal): Promise<boolean> =>
      (await changes.isForgotten?.(info, signal)) ?? true;
    await this.#retry(absence, LEAVE_TIMEOUT_MS, isForgotten);
  }

  #join(node: NodeName, absence: Absence, timeoutMs: number): Promise<boolean> {
    const { cluster, keptDown } = this.#context;
    let nextStartMs = 0;
    const attempt = async (signal: AbortSignal): Promise<boolean> => {
      if (absence.needsStart && !keptDown(node) && performance.now() >= nextStartMs) {
        absence.needsStart = false;
        if (absence.isEmpty) await this.#prepareStart(node);
        await cluster.restart(node);
        nextStartMs = performance.now() + RESTART_INTERVAL_MS;
      }
      await (await this.#loadChanges()).join(findNode(cluster.infos, node), signal);
      return !cluster.isDown(node);
    };
    const hasCrashed = (): boolean => absence.hasCrashed === true && cluster.isDown(node);
    return this.#retry(absence, timeoutMs, attempt, hasCrashed);
  }

  /** The other members may have changed since the node's previous start. */
  async #prepareStart(node: NodeName): Promise<void> {
    const { cluster, target } = this.#context;
    cluster.configure(node, await target(), this.#listMembers(node));
  }

  #listMembers(joiningNode: NodeName): NodeName[] {
    return this.#context.cluster.infos
      .map(({ name }) => name)
      .filter((node) => node === joiningNode || this.#absences.get(node)?.isOut !== true);
  }

  #retry(
    absence: Absence,
    timeoutMs: number,
    attempt: (signal: AbortSignal) => Promise<boolean>,
    isCancelled = (): boolean => false,
  ): Promise<boolean> {
    const signal = this.#abortAfter(timeoutMs);
    const succeeds = (): Promise<boolean> =>
      raceAbort(attempt(signal), signal).catch((error: unknown) => {
        if (!signal.aborted) absence.lastError = redactLog(describeError(error));
        return false;
      });
    return waitUntil(succeeds, { intervalMs: RETRY_DELAY_MS, signal, isCancelled });
  }

  #abortAfter(ms: number): AbortSignal {
    return AbortSignal.any([this.#context.signal, abortAfter(ms)]);
  }

  async #loadChanges(): Promise<MemberChanges> {
    const target = await this.#context.target();
    const { name, members } = target;
    if (members === undefined) throw new Error(`${name} does not support membership changes`);
    this.#traits = {
      returnsEmpty: members.returnsEmpty === true,
      isBuiltIn: isReplica(getSpec(target)),
    };
    return members;
  }

  async #fetchView(): Promise<Pick<NodeStatus, 'epoch' | 'members'>> {
    const statuses = await fetchStatuses(this.#context);
    return statuses?.toSorted((a, b) => b.epoch - a.epoch)[0] ?? { epoch: 0, members: [] };
  }
}

function measureLateEffectsMs({ hasOpenRequest, exitsUntilMs }: Absence): number {
  return hasOpenRequest ? LATE_REQUEST_MS : exitsUntilMs - performance.now();
}
