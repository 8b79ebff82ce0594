/** Turns the operations and faults of a recorded history into trace events. */
import type { Value } from '../../base/operation.ts';
import type { ClientEvent, NodeEvent } from '../../base/trace-event.ts';
import type { History, HistoryEvent, NemesisEvent } from '../../history/event.ts';

/** Returns the events in history order. Operation ids are negative so that they do not collide with the nodes' own. */
export function clientEvents({
  events,
  nemesis,
}: Pick<History, 'events' | 'nemesis'>): (ClientEvent | NodeEvent)[] {
  const open = new Map<number | string, { op: number; node: string }>();
  const operationEvents = events.flatMap((event) => {
    if (event.type === 'invoke') {
      if (event.node === undefined) return [];
      open.set(event.process, { op: -event.index - 1, node: event.node });
    }
    const invocation = open.get(event.process);
    return invocation === undefined ? [] : [clientEvent(event, invocation)];
  });
  return [...operationEvents, ...nemesis.flatMap(faultEvents)].toSorted((a, b) => a.at - b.at);
}

function clientEvent(event: HistoryEvent, invocation: { op: number; node: string }): ClientEvent {
  const at = Math.floor(event.time / 1000);
  const key = event.key === undefined ? {} : { key: `k${event.key}` };
  const common = { at, ...invocation, client: `c${event.process}`, ...key };
  return event.type === 'invoke'
    ? { ...common, type: 'request', text: formatInvocation(event.f, event.value) }
    : { ...common, type: 'reply', outcome: event.type, text: formatCompletion(event) };
}

/** Formats an invocation, for example `read`, `write 7` or `cas 3 to 4`. */
function formatInvocation(f: string, value: Value): string {
  if (f === 'cas' && Array.isArray(value)) return `cas ${text(value[0])} to ${text(value[1])}`;
  return value === null ? f : `${f} ${text(value)}`;
}

function formatCompletion(event: HistoryEvent): string {
  if (event.type === 'ok') {
    if (event.result !== undefined) return text(event.result);
    return event.f === 'read' || event.f === 'txn' ? text(event.value) : 'ok';
  }
  const seen = event.observed === undefined ? '' : `: ${text(event.observed)}`;
  return `${event.error ?? event.type}${seen}`;
}

function text(value: Value | undefined): string {
  return value === null || value === undefined ? 'nil' : JSON.stringify(value);
}

function faultEvents({ f, value, time }: NemesisEvent): NodeEvent[] {
  const at = Math.floor(time / 1000);
  const [verb, kind = 'fault'] = f.split(' ');
  const begins = verb === 'start';
  const { nodes, links } = value;
  if (kind === 'kill' && begins) return nodes.map((node) => ({ type: 'crash', at, node }));
  // The replica itself reports the restart when it boots.
  if (kind === 'kill') return [];
  const [from] = links;
  if (from !== undefined) return [{ type: 'fault', at, node: from[0], kind, begins, links }];
  return nodes.map((node) => ({ type: 'fault', at, node, kind, begins }));
}
