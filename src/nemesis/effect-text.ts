/** Formats the measured effects of faults. */
import type { FaultReport } from './fault.ts';

/** Describes a fault's effect, such as `118 frames lost, 2 connections refused`. */
export function formatEffect({ counters }: Pick<FaultReport, 'counters'>): string {
  const { epochBefore, epochAfter, ...rest } = counters;
  const words = Object.entries(rest)
    .filter(([, count]) => count > 0)
    .map(([name, count]) => `${count.toLocaleString('en-US')} ${COUNTER_LABELS[name] ?? name}`);
  if (epochBefore !== undefined && epochAfter !== undefined)
    words.push(`epoch ${epochBefore} → ${epochAfter}`);
  return words.length === 0 ? 'no effect' : words.join(', ');
}

const COUNTER_LABELS: Readonly<Record<string, string>> = {
  framesLost: 'frames lost',
  packetsDelayed: 'packets delayed',
  packetsReordered: 'packets reordered',
  packetsDuplicated: 'packets duplicated',
  packetsDiscarded: 'packets dropped by a full queue',
  packetsPassed: 'packets passed',
  packetsExposed: 'packets exposed',
  timesThrottled: 'times throttled',
  framesDelayed: 'frames delayed',
  bytesHeld: 'bytes held back',
  connectionsRefused: 'connections refused',
  connectionsReset: 'connections reset',
  socketsAborted: 'sockets aborted instead',
  messagesLost: 'messages lost',
  messagesRepeated: 'messages repeated',
  messagesDelayed: 'messages delayed',
  messagesReordered: 'messages reordered',
  packets: 'packets dropped',
  bytes: 'bytes dropped',
  stoppedMs: 'ms paused',
  reactionMs: 'ms until updates resumed',
  clockMovedUs: 'µs of clock skew',
  wallMovedMs: 'ms of wall clock skew',
  writesFailed: 'writes failed',
  syncsFailed: 'fsyncs failed',
  syncsDelayed: 'fsyncs delayed',
  syncsStalled: 'fsyncs interrupted',
  bytesWritten: 'bytes written',
  bytesDropped: 'unsynced bytes dropped',
  failedPages: 'pages of failed fsyncs reverted',
  entriesDropped: 'directory entries dropped',
  bytesDamaged: 'bytes damaged',
  recordsLost: 'records lost',
  delayedMs: 'ms of delay',
  died: 'crashed',
  killed: 'killed',
  restarted: 'restarted',
  spared: 'spared because no other node had the data',
  requested: 'removals requested',
  left: 'left',
  joined: 'joined',
  replaced: 'replaced',
  returned: 'rejoined',
  dismissed: 'removed again',
};
