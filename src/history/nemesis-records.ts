/** Interprets the records of the nemesis and of the observer, which are not clients. */
import type { NemesisEvent, ObserverEvent } from './event.ts';
import { isObject } from '../base/json.ts';
import { externalNemesisValue } from './jepsen-faults.ts';
import type { Json } from './formats/record-sink.ts';

/**
 * Converts a record to a nemesis event with all standard fields, or returns undefined if it names no action. The caller
 * is responsible for the process, index and time, which the casts take on trust.
 */
export function nemesisEvent(json: Json): NemesisEvent | undefined {
  const { f, value } = json;
  if (typeof f !== 'string') return undefined;
  if (!isObject(value))
    return { ...json, type: 'info', value: externalNemesisValue(value) } as unknown as NemesisEvent;
  const { id, nodes, links } = value;
  const completeValue = {
    ...value,
    id: typeof id === 'number' ? id : 0,
    nodes: isStringList(nodes) ? nodes : [],
    links:
      Array.isArray(links) && links.every((l) => isStringList(l) && l.length === 2) ? links : [],
  };
  return { ...json, type: 'info', value: completeValue } as unknown as NemesisEvent;
}

export function observerEvent(json: Json): ObserverEvent | undefined {
  const isComplete = typeof json['f'] === 'string' && isObject(json['value']);
  return isComplete ? (json as unknown as ObserverEvent) : undefined;
}

/** Returns whether the record is a final replica sample that was exported as a nemesis event. */
export function isSample({ process, f, value }: Json): boolean {
  return process === 'nemesis' && f === 'peek' && isObject(value) && 'node' in value;
}

function isStringList(x: unknown): x is string[] {
  return Array.isArray(x) && x.every((name) => typeof name === 'string');
}
