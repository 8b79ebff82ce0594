/** The requests of a workload and the conditions that make its test invalid. */
import { type Exchange, exchange } from './service-exchanges.ts';

export interface WorkloadReference {
  readonly invalid: string;
  readonly exchanges: readonly Exchange[];
}

const counter = (delta: number, bound: string): WorkloadReference => ({
  invalid:
    'A final read, after the network has healed, does not equal the sum of all additions. Earlier reads may be stale.',
  exchanges: [
    exchange(`Adds to the counter. ${bound}`, `add {"delta":${delta}}`),
    exchange('Reads the counter.', 'read', '{"value":12}'),
  ],
});

const transactions = (request: string, response: string): WorkloadReference => ({
  invalid:
    'The history has an anomaly that --consistency-models forbids (default: strict-serializable).',
  exchanges: [
    exchange(
      'Executes the operations atomically and in order. A key that was never written reads as null.',
      `txn {"txn":${request}}`,
      `{"txn":${response}}`,
    ),
  ],
});

/** The documentation of each workload, by name. */
export const WORKLOAD_REFERENCE: Readonly<Record<string, WorkloadReference>> = {
  broadcast: {
    invalid: 'A message that was acknowledged or read is missing from the last final read.',
    exchanges: [
      exchange(
        'Sent once, before any other request, to suggest the neighbours of each node. A node may ignore it.',
        'topology {"topology":{"n1":["n2"],"n2":["n1"]}}',
      ),
      exchange(
        'Broadcasts a message to all nodes. Each message is sent once, to one node.',
        'broadcast {"message":7}',
      ),
      exchange(
        'Reads all messages that the node has received, in any order.',
        'read',
        '{"messages":[3,7]}',
      ),
    ],
  },
  echo: {
    invalid: 'A response is missing or differs from the request.',
    exchanges: [
      exchange(
        'Requests the same value in return.',
        'echo {"echo":"Please echo 35"}',
        '{"echo":"Please echo 35"}',
      ),
    ],
  },
  'g-counter': counter(3, 'The delta is never negative.'),
  'g-set': {
    invalid: 'An element that was acknowledged or read is missing from the last final read.',
    exchanges: [
      exchange('Adds an element.', 'add {"element":7}'),
      exchange('Reads all elements, in any order.', 'read', '{"value":[3,7]}'),
    ],
  },
  kafka: {
    invalid:
      'An acknowledged message is never polled, two messages share an offset, one message has two offsets, or a client skips messages or reads them out of order. Offsets may have gaps, and a poll may be empty.',
    exchanges: [
      exchange(
        'Appends a message to a log and returns its offset.',
        'send {"key":"k1","msg":123}',
        '{"offset":1000}',
      ),
      exchange(
        'Reads any number of messages, in order, starting at the given offsets.',
        'poll {"offsets":{"k1":1000}}',
        '{"msgs":{"k1":[[1000,123],[1001,5]]}}',
      ),
      exchange(
        'Records that the client has processed all messages up to these offsets.',
        'commit_offsets {"offsets":{"k1":1001}}',
      ),
      exchange(
        'Reads the committed offsets. Logs without a commit are omitted.',
        'list_committed_offsets {"keys":["k1","k2"]}',
        '{"offsets":{"k1":1001}}',
      ),
    ],
  },
  'lin-kv': {
    invalid:
      'The history of a key is not linearizable: no order in which each operation takes effect between its request and its response explains the results.',
    exchanges: [
      exchange(
        'Reads a value. Returns error 20 if the key does not exist.',
        'read {"key":0}',
        '{"value":4}',
      ),
      exchange('Writes a value.', 'write {"key":0,"value":4}'),
      exchange(
        'Writes "to" if the current value equals "from". Returns error 22 if it differs and error 20 if the key does not exist.',
        'cas {"key":0,"from":4,"to":1}',
      ),
    ],
  },
  'pn-counter': counter(-2, 'The delta may be negative.'),
  'txn-list-append': transactions(
    '[["r",1,null],["append",1,6]]',
    '[["r",1,[2,5]],["append",1,6]]',
  ),
  'txn-rw-register': transactions('[["r",1,null],["w",1,6]]', '[["r",1,3],["w",1,6]]'),
  'unique-ids': {
    invalid: 'The same ID was returned twice.',
    exchanges: [
      exchange('Requests a globally unique ID of any type.', 'generate', '{"id":"n1-17"}'),
    ],
  },
};
