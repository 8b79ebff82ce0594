/** Derives keys from request URLs. For example, `http://n1:80/kv?key=a&quorum=true` becomes `/kv?key=a`. */
import { READ_OPERATIONS } from './row-record.ts';

type Json = Record<string, unknown>;

/** An event with the query parameters of its URL. */
interface Request {
  readonly event: Json;
  readonly parameters: readonly string[];
}

/**
 * Reduces each URL to the part that identifies a resource. It drops the host and keeps only the parameters that every
 * request has and whose values occur in both reads and writes, because others carry the written value or read options.
 * Returns a note if any parameters are kept.
 */
export function deriveKeysFromUrls(events: readonly Json[]): string[] {
  const calls = events.map((event): Request => ({
    event,
    parameters: queryParameters(event['key']),
  }));
  const [readParameters = new Set<string>(), writeParameters = new Set<string>()] = [
    true,
    false,
  ].map(
    (isRead) =>
      new Set(
        calls
          .filter(({ event }) => READ_OPERATIONS.has(String(event['f'])) === isRead)
          .flatMap(({ parameters }) => parameters),
      ),
  );
  // A parameter that reads and writes never share is a request ID, an optional one is an option, and one that is
  // constant per client identifies the client.
  const common = new Set(
    [...readParameters].filter((each) => writeParameters.has(each)).map(parameterName),
  );
  const names = [...common].filter(
    (name) =>
      calls.every(({ parameters }) => parameters.some((each) => parameterName(each) === name)) &&
      !identifiesClient(calls, name),
  );
  const shared = new Set<string>();
  for (const { event, parameters } of calls) {
    const { key } = event;
    if (typeof key !== 'string') continue;
    const left = parameters.filter((each) => names.includes(parameterName(each)));
    for (const each of left) shared.add(parameterName(each));
    const path = key.replace(/^\w+:\/\/[^/]*/, '').replace(/[?#].*$/, '');
    event['key'] = left.length === 0 ? path : `${path}?${left.toSorted().join('&')}`;
  }
  if (shared.size === 0) return [];
  return [
    `keys are the URLs with their ${[...shared].join(', ')} and no other parameters; override with --map key=FIELD`,
  ];
}

/** Returns whether this parameter has a distinct, constant value for each client. */
function identifiesClient(calls: readonly Request[], name: string): boolean {
  if (/^(?:k|key|name|object|register|variable)$/i.test(name)) return false;
  const valueByProcess = new Map<unknown, string>();
  for (const { event, parameters } of calls) {
    const { process } = event;
    for (const each of parameters.filter((parameter) => parameterName(parameter) === name))
      if (valueByProcess.get(process) === undefined) valueByProcess.set(process, each);
      else if (valueByProcess.get(process) !== each) return false;
  }
  return valueByProcess.size > 1 && new Set(valueByProcess.values()).size === valueByProcess.size;
}

function queryParameters(key: unknown): string[] {
  const [, all = ''] = typeof key === 'string' ? (/\?([^#]*)/.exec(key) ?? []) : [];
  return all.split('&').filter((each) => each !== '');
}

function parameterName(parameter: string): string {
  return parameter.replace(/=.*$/, '');
}
