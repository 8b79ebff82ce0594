/** Reads: any node serves a clean key locally, and queries the tail for the committed version of a dirty key. */
import type { Key, NodeRef } from '../../../base/operation.ts';
import type { Ask, Is } from './messages.ts';
import {
  type Core,
  type OwnRead,
  type Waiter,
  answer,
  awaitClean,
  cleanOf,
  newestOf,
  operational,
  refusal,
} from './state.ts';
import { NEVER, compareVersions, printVersion, type Held } from './version.ts';

export function read(s: Core, id: number, key: Key, deadlineUs: number): void {
  const { bugs, mode } = s.config;
  s.counters.reads++;
  const own: OwnRead = { key, deadlineUs, sentUs: s.nowUs };
  s.reads.set(id, own);
  // CQ-8: a clean key is read locally.
  if (bugs.has('read-dirty')) answerRead(s, id, newestOf(s, key));
  else if (!s.dirty.has(key) || mode === 'local' || bugs.has('read-clean-while-dirty'))
    answerRead(s, id, cleanOf(s, key));
  else {
    // CQ-9: the key may become clean locally before the tail responds.
    awaitClean(s, key, { upTo: newestOf(s, key).version, task: { kind: 'read', id } });
    askTail(s, id, own);
  }
}

/** Sends a version query. The tail itself instead waits until the key is clean. */
export function askTail(s: Core, id: number, own: OwnRead): void {
  const { chain } = s;
  if (chain === undefined || chain.tail === s.self.id) return;
  own.sentUs = s.nowUs;
  s.counters.asked++;
  s.out.send(chain.tail, { kind: 'ASK', epoch: chain.view.epoch, key: own.key, id }, 0);
}

/**
 * CQ-10: the tail responds only while it holds a lease, and first waits for dirty versions, which may already be
 * committed.
 */
export function onAsk(s: Core, from: NodeRef, { key, id }: Ask): void {
  const { bugs } = s.config;
  if (s.chain?.tail !== s.self.id) return;
  if (!operational(s) && !bugs.has('query-without-lease')) return;
  const isSame = ({ task }: Waiter): boolean =>
    task.kind === 'ask' && task.from === from.id && task.id === id;
  if (s.waiting.get(key)?.some(isSame) === true) return;
  const upTo = bugs.has('dirty-tail-answers') ? NEVER : newestOf(s, key).version;
  awaitClean(s, key, { upTo, task: { kind: 'ask', from: from.id, id } });
}

export function nameVersion(s: Core, to: number, id: number, key: Key): void {
  const { chain } = s;
  if (chain === undefined || (!operational(s) && !s.config.bugs.has('query-without-lease'))) return;
  const { version } = cleanOf(s, key);
  s.out.send(to, { kind: 'IS', epoch: chain.view.epoch, key, id, version }, 0);
}

/** CQ-11: completes the read with the version that the tail reported, or a newer clean one. */
export function onIs(s: Core, _from: NodeRef, { id, key, version }: Is): void {
  const clean = cleanOf(s, key);
  const named = s.dirty.get(key)?.updates.find((u) => compareVersions(u.version, version) === 0);
  if (compareVersions(clean.version, version) >= 0) answerRead(s, id, clean);
  else if (named !== undefined) answerRead(s, id, named);
}

/** Completes a read if it is still pending. */
export function answerRead(s: Core, id: number, { version, value }: Held): void {
  const own = s.reads.get(id);
  if (own === undefined) return;
  s.reads.delete(id);
  if (!operational(s)) return answer(s, id, refusal(s));
  if (s.out.quiet !== true)
    s.out.event({ type: 'read', key: own.key, ts: printVersion(version), op: id, detail: version });
  answer(s, id, { type: 'value', value });
}
