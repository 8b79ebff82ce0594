/** The commit protocol: PreAccept, the fast path, and the slow path through Accept. */
import type { Command, NodeId } from '../../../../base/operation.ts';
import { accept, learn, localAttributes, mergeAttributes } from './acceptor.ts';
import { fetchIfMissing } from './catch-up.ts';
import type { Decision } from './instance.ts';
import type { AcceptOk, PreAcceptOk } from './messages.ts';
import {
  type ActiveKey,
  type Context,
  type Instance,
  type Round,
  WINDOW,
  broadcast,
  getInstance,
  persist,
  quorums,
} from './state.ts';

/** Proposes the first queued command if the window has space for it, and reports whether it did. */
export function proposeNext(c: Context, k: ActiveKey): boolean {
  if (k.queue.length === 0) return false;
  const self = c.config.members.indexOf(c.config.self);
  const executed = k.summary.executed[self]!;
  let last = executed;
  for (const { id } of k.instances) if (id.owner === self) last = Math.max(last, id.number);
  if (last - executed >= WINDOW) return false;
  const { command, ticket } = k.queue.shift()!;
  propose(c, k, getInstance(k, { owner: self, number: last + 1 }), command, ticket);
  return true;
}

function propose(
  c: Context,
  k: ActiveKey,
  instance: Instance,
  command: Command,
  ticket: number,
): void {
  const initial = { command, ...localAttributes(c, k, instance.id, command) };
  Object.assign(instance, { phase: 'preaccepted', initial, agreed: true, ticket });
  persist(c, k, instance);
  const round = startRound(c, instance, 'preaccept', initial);
  round.votes = 1;
  sendRequests(c, k, instance);
  fetchIfMissing(c, k, initial.deps);
  choosePath(c, k, instance, round);
}

export function startRound(
  { config, nowUs }: Context,
  instance: Instance,
  phase: Round['phase'],
  value: Decision,
): Round {
  const recovery = { acceptedBallot: -1, quorum: [], suspects: [] };
  instance.round = { phase, heard: [config.self], sentUs: nowUs, value, votes: 0, ...recovery };
  return instance.round;
}

/** Sends the request of the current phase to the nodes that have not responded. */
export function sendRequests(
  c: Context,
  { key }: ActiveKey,
  instance: Instance,
  isRetry = false,
): void {
  const { id, ballot } = instance;
  const round = instance.round!;
  const { phase, heard, quorum, value } = round;
  round.sentUs = c.nowUs;
  const name = isRetry ? `${phase} ${id.owner} ${id.number} ${ballot} ${key}` : undefined;
  if (phase === 'preaccept')
    broadcast(c, { kind: 'PREACCEPT', key, id, proposal: instance.initial! }, heard, name);
  else if (phase === 'accept')
    broadcast(c, { kind: 'ACCEPT', key, id, ballot, value }, heard, name);
  else if (phase === 'recover') broadcast(c, { kind: 'RECOVER', key, id, ballot }, heard, name);
  else if (phase === 'validate') {
    const except = c.config.members.filter((to) => heard.includes(to) || !quorum.includes(to));
    broadcast(c, { kind: 'VALIDATE', key, id, ballot, proposal: value! }, except, name);
  }
}

/** Counts a response and returns its round, unless it is a duplicate or belongs to another phase or ballot. */
export function countResponse(
  { round, ballot: joined }: Instance,
  phase: Round['phase'],
  from: NodeId,
  ballot: number,
): Round | undefined {
  if (round?.phase !== phase || ballot !== joined || round.heard.includes(from)) return undefined;
  round.heard.push(from);
  return round;
}

export function onPreAcceptOk(
  c: Context,
  k: ActiveKey,
  instance: Instance,
  from: NodeId,
  { attributes }: PreAcceptOk,
): void {
  const round = countResponse(instance, 'preaccept', from, 0);
  if (round === undefined) return;
  if (attributes === null) round.votes++;
  else round.value = { ...round.value!, ...mergeAttributes(c, round.value!, attributes) };
  choosePath(c, k, instance, round);
}

/** EP-3 and EP-4: commits if a fast quorum agrees, and starts the slow path once a majority shows a disagreement. */
function choosePath(c: Context, k: ActiveKey, instance: Instance, round: Round): void {
  const { fast, majority } = quorums(c);
  const { votes, heard, value } = round;
  if ((c.config.bugs.has('skip-accept') ? heard.length : votes) >= fast) {
    c.core.counters.fastCommits++;
    commit(c, k, instance, value, true);
  } else if (heard.length >= majority && votes < heard.length) startAccept(c, k, instance, value);
}

/** EP-5: retransmits the current request, or stops waiting for a fast quorum if a majority has responded. */
export function retry(c: Context, k: ActiveKey, instance: Instance, round: Round): void {
  if (round.phase === 'preaccept' && round.heard.length >= quorums(c).majority)
    return startAccept(c, k, instance, round.value);
  c.core.counters.resends++;
  sendRequests(c, k, instance, true);
}

export function startAccept(c: Context, k: ActiveKey, instance: Instance, value: Decision): void {
  accept(c, k, instance, { ballot: instance.ballot, value });
  const round = startRound(c, instance, 'accept', value);
  if (value !== null) fetchIfMissing(c, k, value.deps);
  sendRequests(c, k, instance);
  commitIfChosen(c, k, instance, round);
}

export function onAcceptOk(
  c: Context,
  k: ActiveKey,
  instance: Instance,
  from: NodeId,
  { ballot }: AcceptOk,
): void {
  const round = countResponse(instance, 'accept', from, ballot);
  if (round !== undefined) commitIfChosen(c, k, instance, round);
}

function commitIfChosen(c: Context, k: ActiveKey, instance: Instance, round: Round): void {
  if (round.heard.length < quorums(c).majority) return;
  c.core.counters[round.value === null ? 'noOps' : 'slowCommits']++;
  commit(c, k, instance, round.value, false);
}

function commit(
  c: Context,
  k: ActiveKey,
  instance: Instance,
  value: Decision,
  isFast: boolean,
): void {
  learn(c, k, instance, value, isFast);
  broadcast(c, { kind: 'COMMIT', key: k.key, id: instance.id, value });
}
