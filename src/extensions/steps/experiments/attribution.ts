/**
 * Decides which call on a key a step belongs to. It is pure. Only the step that an experiment aims at is ever held, so a wrong
 * decision can cost coverage, but cannot block the application.
 */
import { nameGroup } from '../step-requirements.ts';
import type { Message } from '../message.ts';
import type { AttributedStep, Call } from './call.ts';

/** What has happened on the key so far. */
export interface AttemptState {
  readonly key: number;
  readonly calls: readonly Call[];
  /** The call that is being held, which cannot send anything. */
  readonly heldCall: Call | undefined;
  /** Whether the test's `observe` is running. */
  readonly isObserving: boolean;
}

/** A late step is a heartbeat or a poll if it occurs a third time, this long after the first. */
const PERIODIC_MS = 1000;

/** Returns the call that has sent a message outside a transaction, or at the start of one. */
export function findCaller(state: AttemptState, message: Message): Call | undefined {
  if (isObservation(state, message) || isUnrelated(state, message)) return undefined;
  const { from } = message.step.link.route;
  const mentioned = findMentioned(state, message);
  const free = state.calls.filter((call) => !call.isFinished && call !== state.heldCall);
  const inFlight = free.filter(
    ({ outcome, steps }) => !outcome && (steps[0]?.step.link.route.from ?? from) === from,
  );
  const candidates = [
    // An id also travels as data, so a call that has just got its reply in this service comes first.
    inFlight.find(({ steps }) => steps.at(-1)?.step.unanswered === 0),
    // The id of a call that has returned shows background work for it.
    mentioned?.outcome && mentioned,
    inFlight.at(-1),
    mentioned,
    // A worker presumably continues the job that it was last seen to work on.
    free.findLast(({ steps }) => steps.at(-1)?.step.link.route.from === from),
    free.at(-1),
  ];
  return candidates.find((call) => call !== undefined);
}

/** Returns whether a message contains the key, or the id of a call on it. */
export function isNamed(state: AttemptState, message: Message): boolean {
  return message.keys.includes(state.key) || findMentioned(state, message) !== undefined;
}

/** Returns the earlier occurrences of a step if it is periodic, because a call that kept taking it would never be over. */
export function listRepetitions(state: AttemptState, message: Message): AttributedStep[] {
  const { step, signature, timeMs } = message;
  // The steps of a long job name its key too, but they differ in their parameters.
  const comparesText = isNamed(state, message);
  const isSame = (each: AttributedStep): boolean =>
    each.isLate &&
    each.signature === signature &&
    (!comparesText || each.step.request.text === step.request.text);
  const repeated = state.calls
    .map(({ steps }) => steps.filter(isSame))
    .find(([first, second]) => first && second && timeMs - first.timeMs > PERIODIC_MS);
  return repeated ?? [];
}

/** An observation may write too, as when it renews a session, and its replies may contain the ids of the calls. */
function isObservation(state: AttemptState, message: Message): boolean {
  const { step, side } = message;
  if (!state.isObserving) return false;
  if (step.request.kind === 'read') return true;
  const sendsId = side === 'request' && findMentioned(state, message) !== undefined;
  return !sendsId && hasReceivedCall(state, step.link.route.from);
}

/** A request that names no key at all is taken for a call's, unless the application also sends it while idle. */
function isUnrelated(state: AttemptState, message: Message): boolean {
  const { keys, isBackground, side } = message;
  return !isNamed(state, message) && (keys.length > 0 || isBackground || side === 'reply');
}

function findMentioned({ calls }: AttemptState, { content }: Message): Call | undefined {
  return calls.findLast(({ id }) => content.includes(String(id)));
}

/** Returns whether the service is an instance of the one that received the calls, as opposed to a worker. */
function hasReceivedCall({ calls }: AttemptState, service: string): boolean {
  return calls.some(
    ({ steps: [first] }) =>
      first?.isLate === false && nameGroup(first.step.link.route.from) === nameGroup(service),
  );
}
