/**
 * Converts the events of Jepsen's nemesis to faults with a start and a stop. Jepsen logs each action twice, before and
 * after it runs, and describes the affected nodes in a free-form value.
 */
import type { NodeName, Value } from '../base/operation.ts';
import type { NemesisEvent } from './event.ts';

/** Maps each Jepsen nemesis action that ends a fault, such as `resume`, to the fault that it ends. */
const FAULT_ENDED_BY: Readonly<Record<string, string>> = {
  resume: 'pause',
  restart: 'kill',
  stop: 'fault',
};
/** The Jepsen nemesis actions whose fault lasts until another action ends it. */
const LASTING_FAULTS = new Set(['pause', 'kill']);

/**
 * Converts the free-form value of another tool's nemesis event to hermes's structure, keeping the original value in the
 * field `said`.
 */
export function externalNemesisValue(value: unknown): NemesisEvent['value'] {
  return {
    id: 0,
    nodes: [],
    links: [],
    ...(value !== null && value !== undefined && { said: value }),
  };
}

/**
 * Converts Jepsen's nemesis events to the `start` and `stop` events that hermes records. Events that already have that
 * form are returned unchanged.
 */
export function asFaults(events: readonly NemesisEvent[]): readonly NemesisEvent[] {
  if (events.some(({ f }) => /^(start|stop) |^reaction$/.test(f))) return events;
  const faults: NemesisEvent[] = [];
  const activeFaults = new Map<string, number>();
  let id = 0;
  for (let i = 0; i < events.length; i++) {
    const begin = events[i] as NemesisEvent;
    const end = events[i + 1]?.f === begin.f ? (events[++i] as NemesisEvent) : begin;
    const { kind, starts, stops } = classifyAction(begin, activeFaults);
    const add = (event: NemesisEvent, f: string, value: NemesisEvent['value']): void => {
      faults.push({ ...event, f: `${f} ${kind}`, value });
    };
    if (starts) {
      activeFaults.set(kind, ++id);
      add(begin, 'start', { ...affectedTargets(begin.value['said'], end.value['said']), id });
    }
    const faultId = activeFaults.get(kind);
    if (!stops || faultId === undefined) continue;
    activeFaults.delete(kind);
    add(end, 'stop', { id: faultId, nodes: [], links: [] });
  }
  return faults;
}

/** Determines which fault an action belongs to, and whether it starts the fault, stops it, or both. */
function classifyAction(
  { f, value }: NemesisEvent,
  activeFaults: ReadonlyMap<string, number>,
): { kind: string; starts: boolean; stops: boolean } {
  const [, verb, faultName] = /^(start|stop)-(.+)$/.exec(f) ?? [];
  if (faultName !== undefined)
    return { kind: faultName, starts: verb === 'start', stops: verb === 'stop' };
  // The combined nemesis ends by starting all nodes, even if they are running.
  if (f === 'start' && (activeFaults.has('kill') || value['said'] === 'all'))
    return { kind: 'kill', starts: false, stops: true };
  if (f === 'start') return { kind: 'fault', starts: true, stops: false };
  const endedFault = FAULT_ENDED_BY[f];
  if (endedFault !== undefined) return { kind: endedFault, starts: false, stops: true };
  return { kind: f, starts: true, stops: !LASTING_FAULTS.has(f) };
}

/** Extracts the affected nodes and links from the values logged before and after an action. */
function affectedTargets(
  before: unknown,
  after: unknown,
): Pick<NemesisEvent['value'], 'nodes' | 'links'> & { readonly shape?: string } {
  const shape = typeof before === 'string' ? { shape: before } : {};
  const value =
    Array.isArray(after) && typeof after[0] === 'string' && after.length === 2 ? after[1] : after;
  const entriesByNode = mapEntries(value);
  const links = entriesByNode.flatMap(([to, from]) =>
    Array.isArray(from) ? (from as NodeName[]).map((each) => [each, to] as const) : [],
  );
  const nodes =
    entriesByNode.length > 0 ? entriesByNode.map(([node]) => node) : nodeNames(value ?? before);
  return { ...shape, nodes, links };
}

/**
 * Returns the entries of an EDN map from node names to values, which is stored as a list of pairs. Returns an empty
 * list for any other value.
 */
function mapEntries(value: unknown): (readonly [NodeName, Value])[] {
  const items = Array.isArray(value) ? (value as readonly Value[]) : [];
  const pairs = items.filter(
    (pair): pair is [NodeName, Value] =>
      Array.isArray(pair) && pair.length === 2 && typeof pair[0] === 'string',
  );
  return pairs.length === items.length ? pairs : [];
}

function nodeNames(value: unknown): NodeName[] {
  return Array.isArray(value) && value.every((each) => typeof each === 'string') ? value : [];
}
