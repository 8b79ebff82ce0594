/**
 * Separates the events of a JSON or EDN file from the objects that wrap or precede them. No field of such an object is
 * dropped: it passes to the operations that it distinguishes, or to the check as an outer field.
 */
import { given } from '../../../base/given.ts';
import type { Value } from '../../../base/operation.ts';
import { outerRoleOf } from '../../conventions/outer-fields.ts';
import type { Json } from '../../formats/record-sink.ts';
import { countKnownFields, fieldNamed } from '../rows/fields.ts';
import { type EventList, findEventLists, hasObjectList } from './event-lists.ts';
import { jsonValue } from './json-events.ts';
import { lacksClient } from './json-wrappers.ts';
import type { NamedFields } from './named-fields.ts';

export interface LocatedObject {
  readonly json: Json;
  readonly text: string;
  readonly line: number;
}

interface Syntax {
  toRecord(json: Json): Json;
  /** Consumes an object that is neither a wrapper nor a header. */
  take(record: Json, text: string, line: number): void;
}

/** The number of objects before the first event that may be headers. */
const HEADERS_MAX = 20;

export class Documents {
  readonly #fields: NamedFields;
  readonly #syntax: Syntax;
  /** Wrappers are held back, because only their comparison shows which of their fields distinguish the operations. */
  #wrappers: LocatedObject[] = [];
  #headers: LocatedObject[] = [];
  #heldEvents = 0;

  constructor(fields: NamedFields, syntax: Syntax) {
    this.#fields = fields;
    this.#syntax = syntax;
  }

  /** The number of events found so far. */
  get count(): number {
    return this.#fields.count + this.#heldEvents;
  }

  /** Returns the lists of events in an object, which has none if it is an event itself. */
  find(json: Json): EventList[] {
    return hasObjectList(json) ? findEventLists(json, this.#fields, this.#syntax.toRecord) : [];
  }

  add(object: LocatedObject, lists = this.find(object.json)): void {
    if (lists.length > 0) {
      this.#wrappers.push(object);
      for (const { events } of lists) this.#heldEvents += events.length;
      // The shortcuts of the readers bypass this class once there are events, so holding would change their order.
      if (this.#fields.count > 0) this.#flushWrappers();
      return;
    }
    const record = this.#syntax.toRecord(object.json);
    if (this.#fields.count === 0) {
      if (this.#headers.length < HEADERS_MAX && !this.#fields.mayBeFirstEvent(record))
        return void this.#headers.push(object);
      this.#flushWrappers();
      this.#flushHeaders(record);
    }
    this.#syntax.take(record, object.text, object.line);
  }

  /** Consumes another object of a log. Most are messages, but one may state nothing but the initial value. */
  skip(record: Json): void {
    if (Object.keys(record).every((name) => outerRoleOf(name) === 'initial'))
      this.#report([record]);
  }

  /** With `isStrict`, a file without recognizable events must have them in some list, so that the error names its fields. */
  finish(isStrict: boolean): void {
    const [only, ...others] = this.#headers;
    if (isStrict && this.count === 0 && only && others.length === 0 && hasObjectList(only.json)) {
      this.#wrappers = this.#headers.splice(0);
      this.#flushWrappers(true);
    }
    this.#flushWrappers();
    this.#flushHeaders();
  }

  /** An object that shares half of the fields of the first event is a malformed event rather than a header. */
  #flushHeaders(event?: Json): void {
    if (this.#headers.length === 0) return;
    const names = Object.keys(event ?? {});
    const isEvent = event !== undefined && this.#fields.mayBeFirstEvent(event);
    const headers = this.#headers.splice(0).filter(({ json, text, line }) => {
      const record = this.#syntax.toRecord(json);
      if (isEvent && 2 * names.filter((name) => name in record).length < names.length) return true;
      this.#syntax.take(record, text, line);
      return false;
    });
    this.#report(headers.map(({ json }) => json));
  }

  #flushWrappers(acceptsAnyList = false): void {
    const wrappers = this.#wrappers.splice(0);
    const [first] = wrappers;
    if (first === undefined) return;
    this.#heldEvents = 0;
    const fields = this.#fields;
    const { toRecord } = this.#syntax;
    const root = wrappers.length === 1 ? first.json : wrappers.map(({ json }) => json);
    const lists = this.#select(findEventLists(root, fields, toRecord, acceptsAnyList), first);
    const varying = findVaryingFields(lists.map(({ outer }) => outer));
    const isPerKey = varying.some((name) => fieldNamed(name) === 'key');
    const isPerTxn = varying.some((name) => fieldNamed(name) === 'txn');
    const inherited = varying.filter((name) => isInherited(name, isPerKey, isPerTxn));
    this.#report(
      lists.map(({ outer }) => outer),
      inherited.filter((name) => fieldNamed(name) !== 'key'),
    );
    for (const { path, events, outer, client } of lists) {
      const { text, line } = wrappers.length === 1 ? first : (wrappers[Number(path[0])] ?? first);
      const hasOwnStart = !isPerKey && varying.some((name) => outerRoleOf(name) === 'initial');
      if (hasOwnStart || fields.runs.isOther({ ...outer, ...given({ client }) }))
        fields.rejectMultipleRuns(text, line, lists);
      if (events.length > 1) fields.runs.nextList(outer);
      for (const event of events) {
        const record = toRecord(event);
        if (client !== undefined && lacksClient(record)) record['process'] = client;
        for (const name of inherited) inherit(record, name, outer[name]);
        this.#flushHeaders(record);
        this.#syntax.take(record, JSON.stringify(event), line);
      }
    }
  }

  /** Returns the lists that `--map events=PATH` selects, or else all of them, provided that they form one history. */
  #select(lists: readonly EventList[], { text, line }: LocatedObject): readonly EventList[] {
    const { eventsPath } = this.#fields;
    const depth = eventsPath?.split('.').length ?? 0;
    const selected = lists.filter(
      ({ path }) => path.slice(0, depth).join('.') === (eventsPath ?? ''),
    );
    this.#fields.hasEventsPath ||= selected.length > 0;
    if (selected.length === 0 || selected.some(({ separateAt }) => separateAt >= depth))
      this.#fields.rejectMultipleRuns(text, line, selected.length === 0 ? lists : selected);
    return selected;
  }

  /** Reports the fields of wrappers or headers. If these name different keys, each field becomes a map by key. */
  #report(objects: readonly Json[], omitted: readonly string[] = []): void {
    const keyName = findVaryingFields(objects).find((name) => fieldNamed(name) === 'key');
    for (const name of new Set(objects.flatMap(Object.keys))) {
      if (name === keyName || omitted.includes(name)) continue;
      const having = objects.filter((each) => name in each);
      const values = having.map((each) => jsonValue(each[name]));
      const byKey = having.map((each, i) => [jsonValue(each[keyName ?? '']), values[i]] as Value);
      const isPerKey = keyName !== undefined && having.every((each) => keyName in each);
      for (const value of isPerKey ? [byKey] : values) this.#fields.sink.outerField?.(name, value);
    }
  }
}

function findVaryingFields(objects: readonly Json[]): string[] {
  return [...new Set(objects.flatMap(Object.keys))].filter((name) =>
    objects.some((each) => typeof each[name] !== 'object' && each[name] !== objects[0]?.[name]),
  );
}

/** Returns whether a field that differs between the wrappers describes their operations. */
function isInherited(name: string, isPerKey: boolean, isPerTxn: boolean): boolean {
  const field = fieldNamed(name);
  if (field === 'outcome' || field === 'error') return isPerTxn;
  if (field !== undefined) return name !== 'id' && /^(?:process|key|txn)$/.test(field);
  return !isPerKey && (name === 'name' || outerRoleOf(name) === undefined);
}

/** Copies a field of a wrapper to an event, unless the event has its own field in that role. */
function inherit(record: Json, name: string, value: unknown): void {
  const names = Object.keys(record);
  const isNew = countKnownFields([...names, name]) > countKnownFields(names);
  if (value !== undefined && (isNew || fieldNamed(name) === undefined))
    record[name] ??= jsonValue(value);
}
