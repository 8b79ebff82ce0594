/** Derives keys from request URLs. For example, `http://n1:80/kv?key=a&quorum=true` becomes `/kv?key=a`. */
import { ASKING } from './row-record.ts';

type Json = Record<string, unknown>;

/** An event with the query parameters of its URL. */
interface Called {
  readonly event: Json;
  readonly parameters: readonly string[];
}

/**
 * Reduces each URL to the part that identifies a resource. It drops the host and keeps only the parameters that every
 * request has and whose values occur in both reads and writes, because others carry the written value or read options.
 * Returns a note if any parameters are kept.
 */
export function keysIn(events: readonly Json[]): string[] {
  const calls = events.map((event): Called => ({ event, parameters: parametersIn(event['key']) }));
  const [asked = new Set<string>(), given = new Set<string>()] = [true, false].map(
    (asks) =>
      new Set(
        calls
          .filter(({ event }) => ASKING.has(String(event['f'])) === asks)
          .flatMap(({ parameters }) => parameters),
      ),
  );
  // A parameter that reads and writes never share is a request ID, an optional one is an option, and one that is
  // constant per client identifies the client.
  const common = new Set([...asked].filter((each) => given.has(each)).map(nameOf));
  const names = [...common].filter(
    (name) =>
      calls.every(({ parameters }) => parameters.some((each) => nameOf(each) === name)) &&
      !isOfClients(calls, name),
  );
  const shared = new Set<string>();
  for (const { event, parameters } of calls) {
    const { key } = event;
    if (typeof key !== 'string') continue;
    const left = parameters.filter((each) => names.includes(nameOf(each)));
    for (const each of left) shared.add(nameOf(each));
    const path = key.replace(/^\w+:\/\/[^/]*/, '').replace(/[?#].*$/, '');
    event['key'] = left.length === 0 ? path : `${path}?${left.toSorted().join('&')}`;
  }
  if (shared.size === 0) return [];
  return [
    `keys are the URLs with their ${[...shared].join(', ')} and no other parameters; override with --map key=FIELD`,
  ];
}

/** Returns whether this parameter has a distinct, constant value for each client. */
function isOfClients(calls: readonly Called[], name: string): boolean {
  if (/^(?:k|key|name|object|register|variable)$/i.test(name)) return false;
  const said = new Map<unknown, string>();
  for (const { event, parameters } of calls) {
    const { process } = event;
    for (const each of parameters.filter((one) => nameOf(one) === name))
      if (said.get(process) === undefined) said.set(process, each);
      else if (said.get(process) !== each) return false;
  }
  return said.size > 1 && new Set(said.values()).size === said.size;
}

function parametersIn(key: unknown): string[] {
  const [, all = ''] = typeof key === 'string' ? (/\?([^#]*)/.exec(key) ?? []) : [];
  return all.split('&').filter((each) => each !== '');
}

function nameOf(parameter: string): string {
  return parameter.replace(/=.*$/, '');
}
