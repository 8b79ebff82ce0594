/**
 * WPaxos (Ailijiang, Charapko, Demirbas and Kosar, arXiv 1703.08905): Multi-Paxos with a leader per key and flexible
 * quorums. The rule numbers (WP-1 …) refer to docs/store/wpaxos.md.
 */
import type { NodeRef } from '../../../base/operation.ts';
import { random } from '../../../base/random.ts';
import { UserError } from '../../../base/user-error.ts';
import { type Machine, NO_EFFECTS } from '../machine.ts';
import { loadPlain, savePlain } from '../saved-state.ts';
import { fixedMemberStatus } from '../status.ts';
import { observeBallot, onAccept, onPrepare } from './acceptor.ts';
import { type WPaxosGhost, GHOST, INVARIANTS } from './invariants.ts';
import type { Message, WPaxosRecord } from './messages.ts';
import { onAccepted, onHandover, onPromise, retransmit, submit } from './owner.ts';
import { buildGrid, findZone, formatGrid } from './quorums.ts';
import {
  advance,
  expireRequests,
  onDisconnect,
  onRequest,
  onResult,
  retryRequests,
} from './requests.ts';
import { type WPaxosState, NO_DEMAND, newRows } from './state.ts';

/** The name of the only timer, which is armed while any key has work in progress. */
const TICK = 'tick';

export const wpaxosMachine: Machine<WPaxosState, Message, WPaxosRecord, never, WPaxosGhost> = {
  init(config, { incarnation, records }, nowUs, out) {
    const grid = buildGrid(config);
    const rows = newRows([]);
    if (incarnation === 1) out.append({ kind: 'init', grid: formatGrid(grid) });
    for (const record of records)
      if (record.kind === 'key') {
        const { key, promised, accepted } = record;
        rows.set(key, { promised, accepted, lsn: 0, demand: NO_DEMAND });
      } else if (record.grid !== formatGrid(grid))
        throw new UserError(
          `The data directory was created with ${record.grid}, but this replica has ${formatGrid(grid)}.`,
          'Restore the original peers and options, because different quorums could miss committed writes.',
        );
    return {
      config: config as WPaxosState['config'],
      incarnation,
      grid,
      // WP-15: a restarted node with an empty log has lost its disk.
      lost: incarnation !== 1 && records.length === 0,
      rows,
      leading: new Map(),
      pending: new Map(),
      suspects: [],
      loopback: [],
      lastRequest: 0,
      lastProposal: 0,
      durableLsn: 0,
      logLength: records.length,
      isTicking: false,
      counters: { steals: 0, forwards: 0, preemptions: 0 },
      random: config.seed === undefined ? null : random(config.seed),
      nowUs,
      out,
    };
  },

  step(s, input, nowUs, out) {
    s.nowUs = nowUs;
    s.out = out;
    if (input.kind === 'request') onRequest(s, input);
    else if (input.kind === 'gone') onDisconnect(s, input.id);
    else if (input.kind === 'timer') onTick(s);
    else if (input.kind === 'durable') s.durableLsn = input.lsn;
    else if (input.kind === 'message' && !s.lost) receive(s, input.from, input.message);
    for (let next = s.loopback[0]; next && next.lsn <= s.durableLsn; next = s.loopback[0]) {
      s.loopback.shift();
      receive(s, { id: s.config.self, inc: s.incarnation }, next.message);
    }
    armTick(s);
    s.out = NO_EFFECTS;
  },

  save: savePlain,
  load(bytes, config) {
    const s = loadPlain<WPaxosState>(bytes, config);
    return { ...s, rows: newRows(s.rows) };
  },

  status: ({ config, incarnation, grid, lost, rows, leading, counters }) => ({
    ...fixedMemberStatus(config, incarnation, lost),
    keys: { V: rows.size - leading.size, P: leading.size, all: rows.size },
    facts: {
      zone: findZone(grid, config.self),
      steals: counters.steals,
      forwards: counters.forwards,
    },
    counters: { ...counters },
  }),

  ghost: GHOST,
  invariants: INVARIANTS,
};

function receive(s: WPaxosState, from: NodeRef, m: Message): void {
  if (s.suspects.length > 0) s.suspects = s.suspects.filter((id) => id !== from.id);
  if (m.kind === 'PREPARE') onPrepare(s, from.id, m);
  else if (m.kind === 'PROMISE') onPromise(s, from.id, m);
  else if (m.kind === 'ACCEPT') onAccept(s, from.id, m);
  else if (m.kind === 'ACCEPTED') onAccepted(s, from.id, m);
  else if (m.kind === 'REJECT') observeBallot(s, m.key, m.ballot);
  else if (m.kind === 'RESULT') onResult(s, m);
  else if (m.kind === 'HANDOVER') onHandover(s, m);
  else {
    const { key, id, done, command, isRetry } = m;
    submit(s, key, { origin: from, id, done, command, isRetry });
  }
  advance(s, m.key);
}

function onTick(s: WPaxosState): void {
  s.isTicking = false;
  expireRequests(s);
  retransmit(s);
  retryRequests(s);
}

function armTick(s: WPaxosState): void {
  if (s.isTicking || s.pending.size + s.leading.size === 0) return;
  let delayUs = s.config.timing.retransmitUs;
  for (const { requests } of s.pending.values())
    for (const { deadlineUs } of requests.values())
      delayUs = Math.min(delayUs, deadlineUs - s.nowUs);
  s.isTicking = true;
  s.out.setTimer(TICK, Math.max(1, delayUs));
}
