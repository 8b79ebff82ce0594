/** The reference for the built-in services, as a sequence of example exchanges. */
import type { Body } from '../../cluster/wire/node-protocol/message.ts';

/** An example request and its response. Tests check the examples against the implementation. */
export interface Exchange {
  /** The sentence that introduces the example on the reference page. */
  readonly description: string;
  readonly request: Body;
  readonly response: Body;
}

/**
 * Builds an example of a request and its response. `requestText` is the request type followed by its fields as JSON.
 * `responseText` holds the fields of the response, whose type is the request's with `_ok` appended.
 */
export function exchange(description: string, requestText: string, responseText = '{}'): Exchange {
  const [type = '', fields = '{}'] = requestText.split(/ (.*)/);
  const parse = (text: string): object => JSON.parse(text) as object;
  return {
    description,
    request: { type, ...parse(fields) },
    response: { type: `${type}_ok`, ...parse(responseText) },
  };
}

/** The documentation of each service. */
export const SERVICE_REFERENCE: readonly {
  readonly names: readonly string[];
  readonly about: string;
  readonly exchanges: readonly Exchange[];
}[] = [
  {
    names: ['lin-kv', 'seq-kv', 'lww-kv'],
    about:
      'Key-value stores whose keys and values can be any JSON. lin-kv is linearizable. seq-kv is sequentially consistent: reads may be stale but never go backwards, and a client that writes a new value sees the latest state. lww-kv merges replicas by last write wins and may lose writes.',
    exchanges: [
      exchange('Writes a value.', 'write {"key":"x","value":1}'),
      exchange(
        'Writes "to" if the current value equals "from". Returns error 22 if it differs and error 20 if the key does not exist. With "create_if_not_exists": true, a missing key is created instead (except in lww-kv).',
        'cas {"key":"x","from":1,"to":2}',
      ),
      exchange(
        'Reads a value. Returns error 20 if the key does not exist.',
        'read {"key":"x"}',
        '{"value":2}',
      ),
    ],
  },
  {
    names: ['lin-tso'],
    about: 'A linearizable timestamp oracle: each timestamp is greater than all earlier ones.',
    exchanges: [exchange('Requests a timestamp.', 'ts', '{"ts":0}')],
  },
];
