/**
 * Recovery, following Ryabinin, Gotsman and Sutra, "Making Democracy Work" (arXiv 2511.02743). A node takes over an
 * instance in a higher ballot and commits the value that may already be committed, or otherwise a no-op.
 */
import type { NodeId } from '../../../../base/operation.ts';
import { nextBallot } from '../../multi-paxos/ballot.ts';
import { isInvalidated, join, validate } from './acceptor.ts';
import { countResponse, sendRequests, startAccept, startRound } from './coordinator.ts';
import { type InstanceId, contains, including, isSameId, union } from './instance.ts';
import type { RecoverOk, ValidateOk } from './messages.ts';
import {
  type ActiveKey,
  type Context,
  type Instance,
  type Round,
  WINDOW,
  broadcast,
  findInstance,
  getInstance,
  quorums,
} from './state.ts';

/** EP-10: recovers the uncommitted instances that block a key, and reports whether there were any. */
export function recoverKey(c: Context, k: ActiveKey): boolean {
  const { executed } = k.summary;
  let needed = executed;
  for (const { id, phase, value } of k.instances)
    needed = including(phase === 'committed' && value ? union(needed, value.deps) : needed, id);
  let hasStarted = false;
  for (const [owner, last] of needed.entries()) {
    const first = executed[owner]! + 1;
    for (let number = first; number <= last && number < first + WINDOW; number++) {
      const instance = getInstance(k, { owner, number });
      if (instance.phase === 'committed' || needsOnlyMajority(instance.round)) continue;
      recover(c, k, instance);
      hasStarted = true;
    }
  }
  return hasStarted;
}

/** Reports whether retransmission completes the round as soon as any majority is reachable. */
function needsOnlyMajority(round: Round | null): boolean {
  return round !== null && round.phase !== 'validate' && round.phase !== 'wait';
}

function recover(c: Context, k: ActiveKey, instance: Instance): void {
  c.core.counters.recoveries++;
  const own = join(c, k, instance, nextBallot(instance.ballot, c.config.self));
  const round = startRound(c, instance, 'recover', null);
  sendRequests(c, k, instance);
  addVote(c, k, instance, round, own);
}

export function onRecoverOk(
  c: Context,
  k: ActiveKey,
  instance: Instance,
  from: NodeId,
  m: RecoverOk,
): void {
  const round = countResponse(instance, 'recover', from, m.ballot);
  if (round !== undefined) return addVote(c, k, instance, round, m);
  const current = instance.round;
  if (current === null || needsOnlyMajority(current) || m.ballot !== instance.ballot) return;
  // A late response can make validation unnecessary, which ends a wait that the quorum alone could not.
  if (m.acceptedBallot !== null) startAccept(c, k, instance, m.value);
  else if (from === getProposer(c, instance.id)) startAccept(c, k, instance, null);
}

function getProposer({ config }: Context, { owner }: InstanceId): NodeId {
  return config.members[owner]!;
}

/** EP-12 and EP-13: decides from the responses of a majority whether a value may have been committed. */
function addVote(c: Context, k: ActiveKey, instance: Instance, round: Round, m: RecoverOk): void {
  if (m.acceptedBallot !== null) {
    if (m.acceptedBallot > round.acceptedBallot)
      Object.assign(round, { acceptedBallot: m.acceptedBallot, value: m.value });
  } else if (m.value !== null && round.acceptedBallot < 0) {
    round.votes++;
    round.value = m.value;
  }
  const { majority, e } = quorums(c);
  const { heard, votes, value } = round;
  if (heard.length < majority) return;
  if (round.acceptedBallot >= 0) return startAccept(c, k, instance, value);
  const { bugs } = c.config;
  const mayBeCommitted = !heard.includes(getProposer(c, instance.id)) && votes >= majority - e;
  if (!mayBeCommitted || bugs.has('ignore-fast-votes')) return startAccept(c, k, instance, null);
  if (bugs.has('no-validation')) return startAccept(c, k, instance, value);
  Object.assign(round, { phase: 'validate', quorum: heard, heard: [c.config.self] });
  const own = validate(c, k, instance, value!);
  if (!own.isInvalid) sendRequests(c, k, instance);
  addValidation(c, k, instance, round, own);
}

export function onValidateOk(
  c: Context,
  k: ActiveKey,
  instance: Instance,
  from: NodeId,
  m: ValidateOk,
): void {
  const round = countResponse(instance, 'validate', from, m.ballot);
  if (round !== undefined) addValidation(c, k, instance, round, m);
}

function addValidation(
  c: Context,
  k: ActiveKey,
  instance: Instance,
  round: Round,
  { isInvalid, suspects: reported }: ValidateOk,
): void {
  if (isInvalid) return startAccept(c, k, instance, null);
  const { suspects, quorum, heard, votes } = round;
  for (const id of reported) if (!suspects.some((known) => isSameId(known, id))) suspects.push(id);
  if (heard.length < quorum.length) return;
  if (suspects.length === 0) return startAccept(c, k, instance, round.value);
  const hasFewestVotes = votes === quorum.length - quorums(c).e;
  // With so few votes, a fast quorum includes every node outside the recovery quorum. The owner of a suspect cannot
  // have voted, because one of the two proposals would then depend on the other.
  if (hasFewestVotes && suspects.some((id) => !quorum.includes(getProposer(c, id))))
    return startAccept(c, k, instance, null);
  round.phase = 'wait';
  for (const id of suspects) if (!contains(k.summary.executed, id)) getInstance(k, id);
  if (hasFewestVotes) return;
  instance.hasManyVotes = true;
  broadcast(c, { kind: 'WAITING', key: k.key, id: instance.id });
}

/** EP-15: ends the first wait whose outcome is known, and reports whether there was one. */
export function resumeWaiting(c: Context, k: ActiveKey): boolean {
  for (const instance of k.instances) {
    const { id, round } = instance;
    if (round?.phase !== 'wait') continue;
    const suspects = round.suspects.flatMap((suspect) => findInstance(k, suspect) ?? []);
    // The voters of a suspect with many votes intersect every fast quorum, and no node voted for both proposals.
    if (isInvalidated(k, id, round.value!) || suspects.some(({ hasManyVotes }) => hasManyVotes))
      startAccept(c, k, instance, null);
    else if (suspects.every(({ phase }) => phase === 'committed'))
      startAccept(c, k, instance, round.value);
    else continue;
    return true;
  }
  return false;
}
