/** Five histories to begin with, one of each kind, in as many formats. */
import counter from './examples/counter.json?raw';
import lock from './examples/lock.csv?raw';
import onCall from './examples/on-call.edn?raw';
import queue from './examples/queue.jsonl?raw';
import store from './examples/store.jsonl?raw';

export interface Example {
  readonly name: string;
  /** What is in it, for people. */
  readonly about: string;
  readonly text: string;
  /** As `hermes check` takes them. */
  readonly flags: string;
}

export const EXAMPLES: readonly Example[] = [
  {
    name: 'store.jsonl',
    about: 'A replicated store under faults: is every read fresh?',
    text: store,
    flags: '',
  },
  { name: 'lock.csv', about: 'A lock, as a table: was it held by two?', text: lock, flags: '' },
  {
    name: 'queue.jsonl',
    about: 'Orders in a queue: was one handed out twice?',
    text: queue,
    flags: '--model queue',
  },
  {
    name: 'on-call.edn',
    about: 'Transactions of Jepsen: two doctors go off call',
    text: onCall,
    flags: '',
  },
  { name: 'counter.json', about: 'A counter that is right', text: counter, flags: '' },
];
