/** Derives keys from request URLs. For example, `http://n1:80/kv?key=a&quorum=true` becomes `/kv?key=a`. */
import { isRead as isReadName } from '../../conventions/vocabulary.ts';
import type { Json } from '../../formats/record-sink.ts';

/** An event with the query parameters of its URL. */
interface Request {
  readonly event: Json;
  readonly parameters: readonly string[];
}

/**
 * Reduces each URL to the part that identifies a resource. The host is dropped. A query parameter is kept only if every
 * request has it and some value of it occurs in both reads and writes, because other parameters carry the written value
 * or read options. Returns a note if any parameters are kept.
 */
export function deriveKeysFromUrls(events: readonly Json[]): string[] {
  const requests = events.map((event): Request => ({
    event,
    parameters: queryParameters(event['key']),
  }));
  const [readParameters = new Set<string>(), writeParameters = new Set<string>()] = [
    true,
    false,
  ].map(
    (isRead) =>
      new Set(
        requests
          .filter(({ event }) => isReadName(event['f']) === isRead)
          .flatMap(({ parameters }) => parameters),
      ),
  );
  // A query parameter is not part of the key if reads and writes never share its value (a request ID), if some requests
  // omit it (an option), or if it is constant for each client (a client ID).
  const sharedNames = new Set(
    [...readParameters].filter((each) => writeParameters.has(each)).map(parameterName),
  );
  const keyParameterNames = [...sharedNames].filter(
    (name) =>
      requests.every(({ parameters }) => parameters.some((each) => parameterName(each) === name)) &&
      !identifiesClient(requests, name),
  );
  const keptNames = new Set<string>();
  for (const { event, parameters } of requests) {
    const { key } = event;
    if (typeof key !== 'string') continue;
    const keptParameters = parameters.filter((each) =>
      keyParameterNames.includes(parameterName(each)),
    );
    for (const each of keptParameters) keptNames.add(parameterName(each));
    const path = key.replace(/^\w+:\/\/[^/]*/, '').replace(/[?#].*$/, '');
    event['key'] =
      keptParameters.length === 0 ? path : `${path}?${keptParameters.toSorted().join('&')}`;
  }
  if (keptNames.size === 0) return [];
  return [
    `each key is a URL with only the query parameters ${[...keptNames].join(', ')}; override with --map key=FIELD`,
  ];
}

/** Returns whether a query parameter has a distinct, constant value for each client. */
function identifiesClient(requests: readonly Request[], name: string): boolean {
  if (/^(?:k|key|name|object|register|variable)$/i.test(name)) return false;
  const valueByProcess = new Map<unknown, string>();
  for (const { event, parameters } of requests) {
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
