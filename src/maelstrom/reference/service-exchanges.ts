/** What nodes can ask the services that stand beside them, one request after the other. */
import type { Body } from '../../harness/wire/node-protocol/message.ts';

/** A request and its answer as a node reads and writes them: examples that tests hold against the product. */
export interface Exchange {
  /** What the request is for, in a sentence. */
  readonly does: string;
  readonly request: Body;
  readonly answer: Body;
}

/**
 * `asked`: the type of the request, and its other fields as they are sent; `said`: those of the answer, whose type is the
 * request's with `_ok`.
 */
export function exchange(does: string, asked: string, said = '{}'): Exchange {
  const [type = '', fields = '{}'] = asked.split(/ (.*)/);
  const parse = (text: string): object => JSON.parse(text) as object;
  return {
    does,
    request: { type, ...parse(fields) },
    answer: { type: `${type}_ok`, ...parse(said) },
  };
}

/** By the names to which nodes write. */
export const SERVICE_REFERENCE: readonly {
  readonly names: readonly string[];
  readonly about: string;
  readonly exchanges: readonly Exchange[];
}[] = [
  {
    names: ['lin-kv', 'seq-kv', 'lww-kv'],
    about:
      'Registers by key; keys and values are any JSON. lin-kv always shows the newest value. seq-kv may show an old one, though nobody an older one than before: whoever writes a new value sees the newest. lww-kv keeps copies, of which the later write wins, and may forget a write.',
    exchanges: [
      exchange('Sets a value.', 'write {"key":"x","value":1}'),
      exchange(
        'Sets a value if it is "from" now; error 22 if it is another one, 20 if there is none. With "create_if_not_exists": true it sets it then too (not in lww-kv).',
        'cas {"key":"x","from":1,"to":2}',
      ),
      exchange('Asks for a value; error 20 if there is none.', 'read {"key":"x"}', '{"value":2}'),
    ],
  },
  {
    names: ['lin-tso'],
    about: 'A clock that counts: every answer is higher than all before.',
    exchanges: [exchange('Asks for a timestamp.', 'ts', '{"ts":0}')],
  },
];
