/** An example history. The five examples cover different models and file formats. */
import counter from './examples/counter.json?raw';
import lock from './examples/lock.csv?raw';
import onCall from './examples/on-call.edn?raw';
import queue from './examples/queue.jsonl?raw';
import store from './examples/store.jsonl?raw';

export interface Example {
  readonly name: string;
  /** The description shown to the user. */
  readonly about: string;
  readonly text: string;
  /** The flags for `hermes check`. */
  readonly flags: string;
}

export const EXAMPLES: readonly Example[] = [
  {
    name: 'store.jsonl',
    about: 'A replicated store under faults: are any reads stale?',
    text: store,
    flags: '',
  },
  {
    name: 'lock.csv',
    about: 'A lock, in CSV: did two clients hold it at once?',
    text: lock,
    flags: '',
  },
  {
    name: 'queue.jsonl',
    about: 'A queue: was an order delivered twice?',
    text: queue,
    flags: '--model queue',
  },
  {
    name: 'on-call.edn',
    about: 'Jepsen transactions: two doctors go off call',
    text: onCall,
    flags: '',
  },
  { name: 'counter.json', about: 'A correct counter', text: counter, flags: '' },
];
