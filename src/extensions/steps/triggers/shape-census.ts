/**
 * Counts the shapes of the requests that each service sends or is pushed, whichever call they belong to, and derives the
 * triggers that they need. It reads no clock, and acts on no connection.
 */
import type { Experiment, Trigger } from '../../../checkers/steps/step-events.ts';
import type { CrashCounts } from '../../../nemesis/disk-coverage.ts';
import { beginsStep, type Message, nameShape } from '../message.ts';
import type { Link, Route, Step } from '../relay/link.ts';
import type { Request } from '../wire/decoder.ts';

export interface Shape {
  /** The services and the request without its parameters. */
  readonly point: string;
  readonly route: Route;
  readonly kind: Request['kind'];
  readonly isPushed: boolean;
  seen: number;
  lastSeenMs: number;
}

/** A request that makes a change permanent. Each `COMMIT` is identified by its transaction's first write. */
interface Commit extends Shape {
  /** Whether it hands work to the service, as a pushed message or the reply to a pop does. */
  isDelivery?: boolean;
  followsWrite?: boolean;
  /** How often a call or a job has sent it. Any script counts as a commit, including one that only `observe` runs. */
  seenAsWork?: number;
  /** Whether it has been sent twice in a row, as a debit and a credit with the same shape are. */
  isRepeated?: boolean;
  hasReply?: boolean;
  last?: { readonly text: string; readonly key: number | undefined };
}

/** `crashed` counts the faults that experiments and triggers have injected at the trigger's place. */
export interface Candidate extends CrashCounts {
  readonly trigger: Trigger;
  readonly shape: Shape;
}

const MIN_OCCURRENCES = 3;
/** A burst of requests that name no key, such as those with which an ORM reads the schema, is one occurrence. */
const BURST_MS = 250;
/** This bounds the memory if a decoder fails to remove a parameter from a shape. */
const MAX_SHAPES = 10_000;

export function nameTrigger({
  kind,
  side,
  point,
}: Pick<Experiment, 'kind' | 'side' | 'point'>): string {
  return `${kind} ${side} ${point}`;
}

export function nameRoute({ from, to }: Route): string {
  return `${from} ${to}`;
}

export class ShapeCensus {
  /** The points of all commits so far, including those that do not count for the triggers. */
  readonly commitPoints = new Set<string>();
  readonly #shapes = new Map<string, Shape>();
  readonly #commits = new Map<string, Commit>();
  readonly #commitNames = new WeakMap<Step, string>();
  /** The steps that have made a change permanent, and whether each repeats its instance's previous commit. */
  readonly #committed = new WeakMap<Step, boolean>();
  /** The commits that have been attributed to a call, whose experiments can tell two of one shape apart. */
  readonly #attributed = new Set<string | undefined>();
  /** The latest request of each instance that returned nothing. */
  readonly #lastEmpty = new Map<string, string>();
  /** The first write in each open transaction. */
  readonly #openWrites = new WeakMap<Link, Request>();
  /** The latest commit of each instance. */
  readonly #lastCommits = new Map<string, string>();
  readonly #faults = new Map<string, number>();
  readonly #disturbed = new Set<string>();
  /** The commits with which a call begins, so that no earlier write of it can be left incomplete. */
  readonly #firstCommits = new Set<string | undefined>();
  /** The commits that every preparation of a key has made, and those of the current one. */
  #preparedCommits: string[] | undefined;
  #preparing: Set<string> | undefined;
  /** The latest request on each connection, and the routes on which one has carried requests for two keys at once. */
  readonly #lastRequests = new WeakMap<Link, Pick<Message, 'step' | 'keys'>>();
  readonly #multiplexed = new Set<string>();

  get recurring(): Shape[] {
    return [...this.#shapes.values()].filter(isRecurring);
  }

  get undisturbed(): Shape[] {
    return this.recurring.filter(({ point }) => !this.#disturbed.has(point));
  }

  /** A message does not count if it may be a reaction to a fault, because it would not recur under the ordinary load. */
  take(message: Message, isCounted: boolean, mayBeObservation: boolean): void {
    const { step } = message;
    if (beginsStep(message)) {
      this.#followTransaction(step);
      this.#followOverlap(message);
      for (const { shape, kind } of isCounted ? listRequests(step) : [])
        count(this.#shapes, nameShape(step, shape), kind, message);
    }
    const first = this.#openWrites.get(step.link);
    if (step.isDurable) {
      if (!this.#isEmptyPoll(message)) this.#takeCommit(message, isCounted, mayBeObservation);
    } else if (first !== undefined && step.requests.includes(first) && this.#isEmptyPoll(message))
      // A worker may poll inside a transaction, which then has nothing to commit.
      this.#openWrites.delete(step.link);
  }

  /** A key whose preparation is interrupted is abandoned, so the commits that `work` causes need no crash. */
  async prepare(work: () => Promise<boolean>): Promise<boolean> {
    const commits = (this.#preparing = new Set<string>());
    const isPrepared = await work();
    this.#preparing = undefined;
    if (isPrepared)
      this.#preparedCommits = (this.#preparedCommits ?? [...commits]).filter((point) =>
        commits.has(point),
      );
    return isPrepared;
  }

  isMultiplexed(route: Route): boolean {
    return this.#multiplexed.has(nameRoute(route));
  }

  addFirstCommit(step: Step): void {
    this.#firstCommits.add(this.nameCommit(step));
  }

  /** Takes the steps of an undisturbed call. */
  addCall(steps: readonly { readonly step: Step; readonly isLate: boolean }[]): void {
    const first = steps.find(({ step, isLate }) => step.isDurable && !isLate);
    if (first !== undefined) this.addFirstCommit(first.step);
    for (const { step } of steps) this.#attributed.add(this.nameCommit(step));
  }

  addFault({ kind, side }: Pick<Experiment, 'kind' | 'side'>, step: Step): void {
    // The next commit does not follow the previous one, whose work has been interrupted.
    this.#lastCommits.delete(step.link.route.from);
    for (const point of this.listPoints(step)) {
      const name = nameTrigger({ kind, side, point });
      this.#faults.set(name, (this.#faults.get(name) ?? 0) + 1);
      if (kind !== 'race') this.#disturbed.add(point);
    }
  }

  /** Returns the point of a step that may make a change permanent. */
  nameCommit(step: Step): string | undefined {
    return this.#commitNames.get(step);
  }

  /** A pipeline has a point for each of its commands. */
  listPoints(step: Step): string[] {
    const shapes = listRequests(step).map(({ shape }) => nameShape(step, shape));
    return [...new Set([...shapes, this.nameCommit(step)])].filter((each) => each !== undefined);
  }

  /** Returns whether the fault of a trigger belongs at this message. */
  trips({ kind, side, point }: Trigger, message: Message): boolean {
    const { step } = message;
    if (side !== message.side || !step.link.isEstablished) return false;
    // A kill after the first of two equal writes falls between them.
    if (
      kind === 'kill' &&
      side === 'reply' &&
      this.#committed.get(step) &&
      !this.#commits.get(point)?.isDelivery
    )
      return false;
    // Most polls return nothing, and the loss of such a reply loses nothing.
    if (side === 'reply') return this.#committed.has(step) && this.nameCommit(step) === point;
    return kind === 'kill'
      ? this.nameCommit(step) === point
      : this.listPoints(step).includes(point);
  }

  /** A reset is cheap, so every request gets one. A kill costs a restart, so it is spent only between two writes. */
  listCandidates(): Candidate[] {
    const create = (kind: Trigger['kind'], side: Trigger['side'], shape: Shape): Candidate => {
      const trigger = { kind, side, point: shape.point };
      return {
        trigger,
        shape,
        seen: shape.seen,
        crashed: this.#faults.get(nameTrigger(trigger)) ?? 0,
      };
    };
    const requests = this.recurring.filter(({ isPushed }) => !isPushed);
    const commits = [...this.#commits.values()].filter(
      (each) => isRecurring(each) && !this.#preparedCommits?.includes(each.point),
    );
    const later = commits
      .filter(isRecurringWork)
      .filter(
        (each) => (each.isDelivery || each.followsWrite) && !this.#firstCommits.has(each.point),
      );
    const repeated = later.filter(
      (each) =>
        each.isRepeated && each.hasReply && !each.isDelivery && !this.#attributed.has(each.point),
    );
    return [
      ...requests.map((each) => create('reset', 'request', each)),
      ...commits.filter(({ hasReply }) => hasReply).map((each) => create('reset', 'reply', each)),
      ...later.map((each) => create('kill', each.isDelivery ? 'reply' : 'request', each)),
      ...repeated.map((each) => create('kill', 'reply', each)),
    ];
  }

  #followOverlap({ step, keys }: Message): void {
    const last = this.#lastRequests.get(step.link);
    const open = last !== undefined && last.step !== step && last.step.unanswered > 0;
    const together = new Set([...keys, ...(open ? last.keys : [])]);
    if (together.size > 1 && (open || step.requests.length > 1))
      this.#multiplexed.add(nameRoute(step.link.route));
    this.#lastRequests.set(step.link, { step, keys });
  }

  #followTransaction(step: Step): void {
    const { link, requests } = step;
    const earlier = link.inTransaction ? this.#openWrites.get(link) : undefined;
    const write = earlier ?? requests.find(({ kind }) => kind === 'write');
    const commit = requests.find(({ kind }) => kind === 'commit')?.shape;
    if (write === undefined) return void this.#openWrites.delete(link);
    this.#openWrites.set(link, write);
    if (commit !== undefined)
      this.#commitNames.set(step, nameShape(step, `${commit} of ${write.shape}`));
    else if (!link.inTransaction) this.#commitNames.set(step, nameShape(step, write.shape));
  }

  /** A script may write and still return nothing, so the request must also be sent while idle, or again unchanged. */
  #isEmptyPoll({ step: { link, request, replies }, isBackground }: Message): boolean {
    if (request.kind !== 'write' || replies.length !== 1 || replies[0]?.isEmpty !== true)
      return false;
    const isRepeated = this.#lastEmpty.get(link.route.from) === request.text;
    this.#lastEmpty.set(link.route.from, request.text);
    return isBackground || isRepeated;
  }

  #takeCommit(message: Message, isCounted: boolean, mayBeObservation: boolean): void {
    const { step, side, keys, isBackground } = message;
    const { from } = step.link.route;
    const point = this.nameCommit(step);
    if (point === undefined) return;
    const previous = this.#lastCommits.get(from) ?? point;
    const isRepeated = this.#lastCommits.get(from) === point;
    this.#committed.set(step, isRepeated);
    const isWork = !mayBeObservation || isRecurringWork(this.#commits.get(point));
    if (isWork) this.#lastCommits.set(from, point);
    this.#preparing?.add(point);
    if (this.commitPoints.size < MAX_SHAPES) this.commitPoints.add(point);
    const commit: Commit | undefined = isCounted
      ? count(this.#commits, point, 'commit', message)
      : undefined;
    if (commit === undefined) return;
    const { text, kind } = step.request;
    // A pop is also sent while the application is idle, or else is the same request each time, answered with another key.
    const [key] = keys;
    const { last } = commit;
    const hasNewKey = text === last?.text && key !== undefined && !Object.is(key, last.key);
    const isPop = kind === 'write' && (isBackground || hasNewKey);
    commit.hasReply = side === 'reply';
    if (!isWork) return;
    commit.seenAsWork = (commit.seenAsWork ?? 0) + 1;
    commit.isDelivery ||= commit.isPushed || (commit.hasReply && isPop);
    commit.isRepeated ||= isRepeated;
    commit.followsWrite ||= previous !== point;
    commit.last = { text, key };
  }
}

function count(
  shapes: Map<string, Shape>,
  point: string,
  kind: Shape['kind'],
  { step, keys, timeMs }: Message,
): Shape | undefined {
  if (shapes.size >= MAX_SHAPES && !shapes.has(point)) return undefined;
  const { link, isPushed = false } = step;
  const create = (): Shape => ({
    point,
    kind,
    isPushed,
    route: link.route,
    seen: 0,
    lastSeenMs: -Infinity,
  });
  const shape = shapes.getOrInsertComputed(point, create);
  if (keys.length > 0 || timeMs - shape.lastSeenMs >= BURST_MS) {
    shape.seen += 1;
    shape.lastSeenMs = timeMs;
  }
  return shape;
}

function isRecurring({ seen }: Shape): boolean {
  return seen >= MIN_OCCURRENCES;
}

function isRecurringWork(commit: Commit | undefined): boolean {
  return (commit?.seenAsWork ?? 0) >= MIN_OCCURRENCES;
}

function listRequests({ requests }: Step): Request[] {
  return requests.filter(({ kind }) => kind !== 'control');
}
