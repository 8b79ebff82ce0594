/**
 * The format of Hermes in the transcripts of test scripts: the state and timestamp of each key, and a node's internal
 * events.
 */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeRef } from '../../../base/operation.ts';
import type { ProtocolEvent } from '../machine.ts';
import { type View, MEMBERSHIP_TIMER, printView } from '../membership.ts';
import { MEMBERSHIP_COMMANDS, QUIET } from '../membership/script-commands.ts';
import { formatValue } from '../script/operation-syntax.ts';
import type { ScriptDialect } from '../script/script-dialect.ts';
import { SCRIPTED_COMMANDS } from '../scripted-commands.ts';
import { type HermesMessage, formatMessage } from './messages.ts';
import type { ReplicaState } from './replica.ts';
import { inKeyOrder } from './records.ts';
import { type KeyRecord, stateName } from './state.ts';
import { formatTs } from './timestamp.ts';

type State = ReplicaState<unknown>;

const TRANSCRIPT: ScriptDialect<State> = {
  lines: ({ core }) => new Map(peekAll(core).map((rec) => [rec.key, formatBrief(rec)] as const)),
  unseen: 'V 0',
  state({ core }, key) {
    const view = core.installed === undefined ? 'no view' : `epoch ${core.installed.view.epoch}`;
    const keys = peekAll(core).filter((rec) => key === undefined || rec.key === key);
    const parts = keys.map((rec) => `${rec.key} ${formatFull(rec)}`);
    return `${view}: ${parts.length === 0 ? 'no keys' : parts.join('; ')}`;
  },
  event: (event) => EVENTS[event.type]?.(event),
  noted: ({ type }) => ['doom', 'abort', 'retry', 'replay', 'help'].includes(type),
  ...QUIET,
  // Only membership timers run, so requests never time out and the transcript shows just the membership's behaviour.
  runs: (timer) => timer.startsWith(MEMBERSHIP_TIMER),
};

/** The commands and transcript format of test scripts for Hermes with its membership service. */
export const HERMES_SCRIPT: ScriptDialect<State> = { ...TRANSCRIPT, commands: MEMBERSHIP_COMMANDS };

/**
 * The commands and transcript format of test scripts for the data path alone, in which the script installs the views.
 */
export const DATA_PATH_SCRIPT: ScriptDialect<State> = {
  ...TRANSCRIPT,
  commands: SCRIPTED_COMMANDS,
};

/** Loading the records would hide the deleted keys from a sweep, which counts only idle ones. */
function peekAll({ keys }: State['core']): KeyRecord[] {
  return inKeyOrder(Array.from(keys.keys(), (key) => keys.peek(key) as KeyRecord));
}

function formatBrief(rec: KeyRecord): string {
  const pendingTs = rec.pend === undefined ? '' : formatTs(rec.pend.ts);
  const state = `${stateName(rec)} ${formatTs(rec.ts)}`;
  return pendingTs === '' || pendingTs === formatTs(rec.ts) ? state : `${state} (own ${pendingTs})`;
}

function formatFull(rec: KeyRecord): string {
  const waiters = rec.waiting;
  const queue = (waiters?.reads.length ?? 0) + (waiters?.updates.length ?? 0);
  const doomed = waiters?.doomed === undefined ? '' : `, doomed ${formatTs(waiters.doomed.ts)}`;
  const last = `last writer ${nodeName(rec.lastWriter.id)}`;
  return `${formatBrief(rec)} =${formatValue(rec.value)}, ${last}${queue > 0 ? `, ${queue} waiting` : ''}${doomed}`;
}

/** The events that appear in transcripts. The others can be inferred from messages and states. */
const EVENTS: Readonly<Record<string, (event: ProtocolEvent) => string>> = {
  suspect: ({ detail }) => `suspects ${nodeName((detail as NodeRef).id)}`,
  drop: ({ detail }) => `drops ${formatMessage(detail as HermesMessage)}`,
  leave: () => 'is removed',
  chosen: ({ detail }) => `learns ${printView(detail as View)}`,
  retire: () => 'stops serving',
  retry: (event) => `retries${formatRequest(event)}`,
  abort: (event) => `aborts ${event.ts}${formatRequest(event)}`,
  doom: (event) => `dooms ${event.ts}${formatRequest(event)}`,
  replay: ({ ts }) => `replays ${ts}`,
  help: ({ ts }) => `helps with ${ts}`,
};

function formatRequest(event: ProtocolEvent): string {
  return event.op === undefined ? '' : ` request ${event.op}`;
}
