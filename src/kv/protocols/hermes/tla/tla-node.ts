/**
 * A node of the published TLA+ specification, implemented by the real state machine.
 *
 * The specification has actions instead of inputs, and keeps history variables that the state machine does not: the
 * last writer, the received acknowledgements and the epoch in which a write was last sent. This wrapper translates each
 * action into inputs and maintains those variables. It decides when an action is enabled, like the specification's
 * guards, and the state machine decides its effect.
 */
import { Reader, Writer } from '../../../../base/bytes.ts';
import type { Command, NodeId } from '../../../../base/operation.ts';
import type { HermesMessage } from '../messages.ts';
import { hermesDataPath } from '../data-path.ts';
import type { ReplicaState } from '../replica.ts';
import { stateName } from '../state.ts';
import { type Ts, ZERO, compareTs, copyTs } from '../timestamp.ts';
import { plainGhost } from '../../ghosts.ts';
import { type Config, type Effects, type Input, type Machine, NO_EFFECTS } from '../../machine.ts';
import { type View, firstView } from '../../membership.ts';
import { nextView } from '../../next-view.ts';

/** An action of HNext or HRNext other than the receipt of a message. */
export type TlaAction =
  | { readonly f: 'write' | 'rmw' | 'send-vals' | 'coordinator-replay' | 'follower-replay' }
  /** A node failure. `alive` lists the surviving nodes, which may exclude the node that receives the action. */
  | { readonly f: 'failure'; readonly alive: readonly NodeId[] };

/** The state machine together with the specification's history variables. */
export interface TlaNode {
  inner: ReplicaState<undefined>;
  dead: boolean;
  /** The specification's nodeRcvedAcks as a bitmask. As in the specification, it is kept after the write completes. */
  acks: number;
  /** The specification's nodeLastWriter. */
  lastWriter: NodeId;
  /** The specification's nodeLastWriteTS. */
  lastWriteTs: Ts;
  /** The specification's nodeWriteEpochID, starting at 1. */
  writeEpoch: number;
  /** Whether the specification considers the node `invalid` although its own write is still pending. */
  forgotten: boolean;
}

/** The specification's committedRMWs and committedWrites. */
export interface TlaCommits {
  readonly rmws: Ts[];
  readonly writes: Ts[];
}

const KEY = 'k';
const { machine } = hermesDataPath;

type Out = Effects<HermesMessage, never>;
type TlaInput = Input<HermesMessage, TlaAction>;

/**
 * A node of the TLA+ specification, wrapped as a `Machine` so that the explorer can treat it like any other protocol.
 */
export const tlaMachine: Machine<TlaNode, HermesMessage, never, TlaAction, TlaCommits> = {
  init: (config, { incarnation, records }, nowUs) => ({
    inner: machine.init(config, { incarnation, records }, nowUs, NO_EFFECTS),
    dead: false,
    acks: 0,
    lastWriter: 0,
    lastWriteTs: ZERO,
    writeEpoch: 1,
    forgotten: false,
  }),
  step(s, input, _nowUs, out) {
    if (s.dead) return;
    if (input.kind === 'message') onMessage(s, input, out);
    else if (input.kind === 'admin') ACTIONS[input.command.f](s, out, input.command as never);
  },
  save(s) {
    const w = new Writer();
    w.bytes(machine.save(s.inner));
    w.latin1(formatHistoryVariables(s));
    return Uint8Array.from(w.view());
  },
  load(bytes, config) {
    const r = new Reader(bytes);
    const inner = machine.load(Uint8Array.from(r.bytes()), config);
    return { inner, ...(JSON.parse(r.latin1()) as Omit<TlaNode, 'inner'>) };
  },
  status: (s, nowUs) => machine.status(s.inner, nowUs),
  ghost: plainGhost<TlaCommits>(
    () => ({ rmws: [], writes: [] }),
    (g, _node, { detail }) => {
      const { rmw, ts } = detail as { rmw: boolean; ts: Ts };
      const set = rmw ? g.rmws : g.writes;
      if (set.every((other) => compareTs(other, ts) !== 0)) set.push(ts);
      set.sort(compareTs);
    },
  ),
  invariants: {},
};

function formatHistoryVariables({
  dead,
  acks,
  lastWriter,
  lastWriteTs,
  writeEpoch,
  forgotten,
}: TlaNode): string {
  return JSON.stringify({ dead, acks, lastWriter, lastWriteTs, writeEpoch, forgotten });
}

/** The variables of the specification that are derived from the state machine. */
interface SpecState {
  readonly state: 'valid' | 'invalid' | 'invalid_write' | 'write' | 'replay';
  readonly ts: Ts;
  readonly rmw: boolean;
}

const UNWRITTEN: SpecState = { state: 'valid', ts: ZERO, rmw: false };
const STATES = {
  V: 'valid',
  'V+p': 'valid',
  I: 'invalid',
  T: 'invalid_write',
  W: 'write',
  R: 'replay',
} as const;

/** Derives nodeState, nodeTS and nodeFlagRMW from the state machine. */
export function specState(s: TlaNode): SpecState {
  const keyRecord = s.inner.core.keys.get(KEY);
  if (keyRecord === undefined) return UNWRITTEN;
  const { rmw } = keyRecord;
  const ts = copyTs(keyRecord.ts);
  const state = STATES[stateName(keyRecord)];
  // The specification treats a write that was resent in a later epoch as a replay, whether or not it was superseded.
  const wasResent = keyRecord.pend !== undefined && keyRecord.pend.resent > 0;
  if (state === 'write' && wasResent) return { state: 'replay', ts, rmw };
  if (state === 'invalid_write' && (wasResent || s.forgotten)) return { state: 'invalid', ts, rmw };
  return { state, ts, rmw };
}

/** Formats all variables of a node. Two nodes have the same text exactly if the specification considers them equal. */
export function project(s: TlaNode): string {
  const { state, ts, rmw } = specState(s);
  const { acks, lastWriter, lastWriteTs, writeEpoch } = s;
  const timestamps = `${ts.v}.${ts.c} ${lastWriteTs.v}.${lastWriteTs.c}`;
  return `${state} ${rmw ? 1 : 0} ${timestamps} ${acks} ${lastWriter} ${writeEpoch}`;
}

/** Formats a message as an element of `msgs`, without its receiver or the fields that the specification lacks. */
export function projectMessage(message: HermesMessage, from: NodeId): string | undefined {
  switch (message.kind) {
    case 'INV':
      return `INV ${from} ${message.epoch} ${message.ts.v}.${message.ts.c}${message.rmw ? ' rmw' : ''}`;
    case 'ACK':
      return `ACK ${from} ${message.epoch} ${message.ts.v}.${message.ts.c}`;
    case 'VAL':
      return `VAL ${message.ts.v}.${message.ts.c}`;
    default:
      return undefined;
  }
}

function feedInputs(s: TlaNode, out: Out, ...inputs: Input<HermesMessage, unknown>[]): void {
  // The specification models no effects other than messages.
  const sendOnly: Out = { ...NO_EFFECTS, send: (to, message) => out.send(to, message, 0) };
  for (const input of inputs) machine.step(s.inner, input as never, 0, sendOnly);
}

export function currentEpoch(s: TlaNode): number {
  return s.inner.core.installed?.view.epoch ?? 0;
}

function self(s: TlaNode): NodeId {
  return s.inner.core.self.id;
}

/** The specification's receivedAllAcks. */
export function hasAllAcks(s: TlaNode): boolean {
  const installed = s.inner.core.installed;
  return ((installed?.othersLow ?? 0) & ~s.acks) === 0;
}

/** Implements HRcvInv, HRcvAck and HRcvVal. Messages have no addressee. */
function onMessage(s: TlaNode, input: TlaInput & { kind: 'message' }, out: Out): void {
  const { message, from } = input;
  if (message.kind === 'VAL') {
    // The specification's VAL has neither an epoch nor a sender.
    const peerId = s.inner.core.installed?.others[0];
    if (peerId === undefined) return;
    const val = { ...message, epoch: currentEpoch(s) };
    feedInputs(s, out, { kind: 'message', from: { id: peerId, inc: 1 }, message: val });
    clearForgotten(s);
  } else if (from.id === self(s) || message.epoch !== currentEpoch(s)) return;
  else if (message.kind === 'ACK') onAck(s, from.id, message.ts, out, input);
  else if (message.kind === 'INV') onInv(s, from.id, message.ts, out, input);
}

function onInv(s: TlaNode, from: NodeId, ts: Ts, out: Out, input: TlaInput): void {
  const previousState = specState(s);
  feedInputs(s, out, input as never);
  if (compareTs(ts, previousState.ts) <= 0) return;
  s.lastWriter = from;
  // HRSpec keeps a local write pending only if the superseding update was a write.
  s.forgotten ||= previousState.state === 'invalid_write' && previousState.rmw;
  clearForgotten(s);
}

/**
 * Handles an ACK. The specification counts an acknowledgement (HRcvAck) and completes the write (HSendVals) in separate
 * actions, whereas the state machine does both on the last acknowledgement, which is therefore withheld until
 * HSendVals.
 */
function onAck(s: TlaNode, from: NodeId, ts: Ts, out: Out, input: TlaInput): void {
  const { state } = specState(s);
  if (state !== 'write' && state !== 'invalid_write' && state !== 'replay') return;
  if (compareTs(ts, s.lastWriteTs) !== 0) return;
  s.acks |= 1 << from;
  if (!hasAllAcks(s)) feedInputs(s, out, input as never);
}

/**
 * Clears the `forgotten` flag, which hides a superseded write from the specification, once no such write is pending.
 */
function clearForgotten(s: TlaNode): void {
  const keyRecord = s.inner.core.keys.get(KEY);
  if (keyRecord === undefined || stateName(keyRecord) !== 'T') s.forgotten = false;
}

const VALUE = new Uint8Array();
const REQUEST = 1;

/** Issues an update whose client disconnects immediately, because the specification has no clients. */
function update(s: TlaNode, out: Out, command: Command): void {
  feedInputs(
    s,
    out,
    { kind: 'request', id: REQUEST, command, deadlineUs: Infinity },
    { kind: 'gone', id: REQUEST },
  );
  recordWrite(s, 0);
}

/** The specification's h_upd_state, which records this node as the last writer in the current epoch. */
function recordWrite(s: TlaNode, acks: number): void {
  s.lastWriter = self(s);
  s.lastWriteTs = specState(s).ts;
  s.writeEpoch = currentEpoch(s);
  s.acks = acks;
  clearForgotten(s);
}

/** Adds the node's timestamp to committedRMWs or committedWrites if the key is now valid. */
function emitCommit(s: TlaNode, out: Out): void {
  const { state, ts, rmw } = specState(s);
  if (state === 'valid') out.event({ type: 'commit', detail: { ts, rmw } });
}

type Handlers = {
  readonly [F in TlaAction['f']]: (
    s: TlaNode,
    out: Out,
    action: Extract<TlaAction, { f: F }>,
  ) => void;
};

/** Translates each action into inputs. The guards are in `tla-model.ts`. */
const ACTIONS: Handlers = {
  write: (s, out) => update(s, out, { f: 'set', key: KEY, value: VALUE }),
  rmw: (s, out) => update(s, out, { f: 'getset', key: KEY, value: VALUE }),
  'send-vals': (s, out) => {
    const epoch = currentEpoch(s);
    for (const id of s.inner.core.installed?.others ?? []) {
      const ack = { kind: 'ACK', key: KEY, epoch, ts: s.lastWriteTs, sup: false } as const;
      feedInputs(s, out, { kind: 'message', from: { id, inc: 1 }, message: ack });
    }
    emitCommit(s, out);
  },
  'coordinator-replay': (s, out) => {
    const rmw = specState(s).rmw;
    feedInputs(s, out, { kind: 'timer', timer: `retransmit ${KEY}` });
    recordWrite(s, rmw ? 0 : s.acks);
  },
  // To start a replay, issue a read that blocks, fire the replay timer, and then disconnect the read's client.
  'follower-replay': (s, out) => {
    const command: Command = { f: 'get', key: KEY };
    feedInputs(
      s,
      out,
      { kind: 'request', id: REQUEST, command, deadlineUs: Infinity },
      { kind: 'timer', timer: `replay ${KEY}` },
      { kind: 'gone', id: REQUEST },
    );
    recordWrite(s, 0);
  },
  // Messages triggered by the view change are dropped, because the specification sends them later or not at all.
  failure: (s, out, { alive }) => {
    s.acks = 0;
    s.dead = !alive.includes(self(s));
    if (s.dead) return;
    const view = survivorView(s.inner.core.config, alive);
    const previousState = specState(s).state;
    const valOnlyEffects: Out = {
      ...NO_EFFECTS,
      send: (to, message) => message.kind === 'VAL' && out.send(to, message),
    };
    feedInputs(s, valOnlyEffects, { kind: 'admin', id: 0, command: { f: 'view', view } });
    // With the bug `keep-rmw-acks` (finding F6), the view change may have completed the update.
    if (previousState !== 'valid') emitCommit(s, out);
  },
};

/** Returns the view that contains only the surviving nodes. It does not depend on the order of the failures. */
function survivorView(config: Config, alive: readonly NodeId[]): View {
  const epoch = 1 + config.members.length - alive.length;
  const previousView = { ...firstView(config.members), epoch: epoch - 1 };
  return nextView(
    previousView,
    alive.map((id) => ({ id, inc: 1 })),
  );
}
