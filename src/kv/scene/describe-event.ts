/** Describes events in words, for the step list and for screen readers. */
import type { ShownEvent } from '../../base/trace-event.ts';

/** Describes a whole step: its trigger and its effects. */
export function describeStep(events: readonly ShownEvent[]): string {
  const [first, ...rest] = events;
  if (first === undefined) return 'Initial state';
  const sendEvents = rest.filter((event) => event.type === 'send');
  const descriptions = rest.filter((event) => event.type !== 'send').map(describeEvent);
  if (first.type === 'send') sendEvents.unshift(first);
  else descriptions.unshift(describeEvent(first));
  const sends = Map.groupBy(sendEvents, ({ node, kind }) => `${node} sends ${kind}`);
  const kinds = [...sends].map(
    ([what, same]) => `${what} to ${[...new Set(same.map(({ to }) => to))].join(' ')}`,
  );
  return [...descriptions, ...kinds].join('; ');
}

function describeEvent(event: ShownEvent): string {
  const { node } = event;
  switch (event.type) {
    case 'request':
      return `${node} receives a client request: ${event.text}`;
    case 'reply':
      return `${node} responds: ${event.text}`;
    case 'send':
      return `${node} sends ${describeMessage(event)} to ${event.to}`;
    case 'receive':
      return `${node} receives ${describeMessage(event)} from ${event.from}`;
    case 'drop':
      return `${describeMessage(event)} from ${node} to ${event.to} is lost`;
    case 'state':
      return `${node} holds ${event.value ?? 'nothing'} (${event.to} ${event.ts})`;
    case 'view':
      return `${node} is in view ${event.epoch}: ${event.members.join(' ')}`;
    case 'lease':
      return `${node} ${event.held ? 'acquires a lease' : 'loses its lease'}`;
    case 'role':
    case 'log':
    case 'note':
      return `${node}: ${event.text}`;
    case 'timer':
      return `${node}'s timer ${event.timer} fires`;
    case 'crash':
      return `${node} crashes`;
    case 'restart':
      return `${node} restarts`;
    case 'fault':
      return `${event.kind} ${event.begins ? 'begins' : 'ends'} at ${node}`;
  }
}

function describeMessage({
  kind,
  key,
  ts,
  text,
}: {
  kind: string;
  key?: string;
  ts?: string;
  text?: string;
}) {
  return [kind, key, ts, text].filter((word) => word !== undefined).join(' ');
}
