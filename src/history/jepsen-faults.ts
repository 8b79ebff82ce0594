/**
 * Converts the events of Jepsen's nemesis to faults with a start and a stop. Jepsen logs each action twice, before and
 * after it runs, and describes the affected nodes in a free-form value.
 */
import type { NodeName, Value } from '../base/operation.ts';
import type { NemesisEvent } from './event.ts';

/** The actions that end a fault with a different name. */
const ENDS: Readonly<Record<string, string>> = { resume: 'pause', restart: 'kill', stop: 'fault' };
/** The actions whose fault lasts until another action ends it. */
const LASTING = new Set(['pause', 'kill']);

/** Wraps the value of an external nemesis event, which has no structured fields. */
export function externalNemesisValue(value: unknown): NemesisEvent['value'] {
  return {
    id: 0,
    nodes: [],
    links: [],
    ...(value !== null && value !== undefined && { said: value }),
  };
}

/** Converts nemesis events to the recorder's format. Events that are already in that format are unchanged. */
export function asFaults(events: readonly NemesisEvent[]): readonly NemesisEvent[] {
  if (events.some(({ f }) => /^(start|stop) /.test(f))) return events;
  const faults: NemesisEvent[] = [];
  const open = new Map<string, number>();
  let id = 0;
  for (let i = 0; i < events.length; i++) {
    const begin = events[i] as NemesisEvent;
    const end = events[i + 1]?.f === begin.f ? (events[++i] as NemesisEvent) : begin;
    const { kind, starts, stops } = classifyAction(begin.f, open);
    const add = (event: NemesisEvent, f: string, what: NemesisEvent['value']): void => {
      faults.push({ ...event, f: `${f} ${kind}`, value: what });
    };
    if (starts) {
      open.set(kind, ++id);
      add(begin, 'start', { ...affectedTargets(begin.value['said'], end.value['said']), id });
    }
    const begun = open.get(kind);
    if (!stops || begun === undefined) continue;
    open.delete(kind);
    add(end, 'stop', { id: begun, nodes: [], links: [] });
  }
  return faults;
}

/** Determines which fault an action belongs to, and whether it starts the fault, stops it, or both. */
function classifyAction(
  f: string,
  open: ReadonlyMap<string, number>,
): { kind: string; starts: boolean; stops: boolean } {
  const [, word, named] = /^(start|stop)-(.+)$/.exec(f) ?? [];
  if (named !== undefined) return { kind: named, starts: word === 'start', stops: word === 'stop' };
  if (f === 'start' && open.has('kill')) return { kind: 'kill', starts: false, stops: true };
  if (f === 'start') return { kind: 'fault', starts: true, stops: false };
  const ended = ENDS[f];
  if (ended !== undefined) return { kind: ended, starts: false, stops: true };
  return { kind: f, starts: true, stops: !LASTING.has(f) };
}

/** Extracts the affected nodes and links from the values logged before and after an action. */
function affectedTargets(
  before: unknown,
  after: unknown,
): Pick<NemesisEvent['value'], 'nodes' | 'links'> & { readonly shape?: string } {
  const shape = typeof before === 'string' ? { shape: before } : {};
  const value =
    Array.isArray(after) && typeof after[0] === 'string' && after.length === 2 ? after[1] : after;
  const cut = mapEntries(value);
  const links = cut.flatMap(([to, from]) =>
    Array.isArray(from) ? (from as NodeName[]).map((each) => [each, to] as const) : [],
  );
  const nodes = cut.length > 0 ? cut.map(([node]) => node) : nodeNames(value ?? before);
  return { ...shape, nodes, links };
}

/** Returns the entries of a map with string keys, or an empty list for any other value. */
function mapEntries(value: unknown): (readonly [NodeName, Value])[] {
  const all = Array.isArray(value) ? (value as readonly Value[]) : [];
  const pairs = all.filter(
    (pair): pair is [NodeName, Value] =>
      Array.isArray(pair) && pair.length === 2 && typeof pair[0] === 'string',
  );
  return pairs.length === all.length ? pairs : [];
}

function nodeNames(value: unknown): NodeName[] {
  return Array.isArray(value) && value.every((each) => typeof each === 'string') ? value : [];
}
