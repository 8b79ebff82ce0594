/** The online checkers for each kind of object, in order of preference. Each is a fallback for the one before it. */
import type { Value } from '../../base/operation.ts';
import type { Model } from '../checker.ts';
import { isEmptyList } from '../models/append-list.ts';
import { type ObjectKind, builtInModel } from '../models/models.ts';
import { registerModel } from '../models/register.ts';
import { ModelVocabulary } from './model-vocabulary.ts';
import { type ObjectChecker, toValueKey } from './object-checker.ts';
import { OnlineCounter } from './online-counter.ts';
import { OnlineFrontier } from './online-frontier.ts';
import { OnlineList } from './online-list.ts';
import { OnlineParts } from './online-parts.ts';
import { OnlineQueue } from './online-queue.ts';
import { OnlineSet } from './online-set.ts';
import { OnlineZones } from './online-zones.ts';
import { RegisterVocabulary } from './register-vocabulary.ts';
import { TranslatingChecker, asRegister, unlessFailed } from './translating-checker.ts';

export type FallbackChain = readonly ((initial: Value) => ObjectChecker)[];

/**
 * Returns the online checkers to try for an object, in order. `adds` means that the object is a register that receives
 * adds, so that an absent value is equivalent to 0.
 */
export function fallbackChain(kind: ObjectKind, adds: boolean): FallbackChain {
  return kind === 'register' && adds ? COUNTER_CHAIN : FALLBACK_CHAINS[kind];
}

/** Creates a frontier search for a model. Errors thrown by the model propagate. */
function createSearch(model: Model<unknown>): ObjectChecker {
  return new TranslatingChecker(
    unlessFailed,
    new OnlineFrontier(new ModelVocabulary(model), model.init),
  );
}

const modelSearchChain = (kind: ObjectKind): FallbackChain => [
  (initial) => createSearch(builtInModel(kind, [], initial)),
];

/**
 * Wraps a checker that requires an initially empty object. For any other initial value, the wrapper reports that it
 * does not apply, using `what` to name the object.
 */
const requireInitiallyEmpty =
  (what: string, create: () => ObjectChecker): FallbackChain[number] =>
  (initial) =>
    isEmptyList(initial)
      ? create()
      : {
          called: () => ({ unsupported: `${what} is not initially empty` }),
          returned: () => 'fine',
        };

const FALLBACK_CHAINS: Readonly<Record<ObjectKind, FallbackChain>> = {
  register: [
    (initial) => new TranslatingChecker(asRegister(false), new OnlineZones(initial)),
    (initial) =>
      new TranslatingChecker(
        asRegister(false),
        new OnlineFrontier(new RegisterVocabulary(), toValueKey(initial)),
      ),
    ...modelSearchChain('register'),
  ],
  list: [requireInitiallyEmpty('the list', () => new OnlineList()), ...modelSearchChain('list')],
  set: [
    requireInitiallyEmpty('the set', () => new OnlineSet()),
    // The membership of each element is independent of the others.
    (initial) => new OnlineParts(() => createSearch(builtInModel('set', [], initial)), ['read']),
    ...modelSearchChain('set'),
  ],
  queue: [
    requireInitiallyEmpty('the queue', () => new OnlineQueue('fifo')),
    ...modelSearchChain('queue'),
  ],
  bag: [
    requireInitiallyEmpty('the queue', () => new OnlineQueue('any')),
    ...modelSearchChain('bag'),
  ],
  stack: modelSearchChain('stack'),
  mutex: modelSearchChain('mutex'),
  reentrant: modelSearchChain('reentrant'),
  versioned: modelSearchChain('versioned'),
  revised: modelSearchChain('revised'),
  'multi-register': modelSearchChain('multi-register'),
  text: modelSearchChain('text'),
};

const COUNTER_CHAIN: FallbackChain = [
  (initial) => new OnlineCounter(initial),
  (initial) => new TranslatingChecker(asRegister(true), new OnlineZones(initial ?? 0)),
  (initial) => createSearch(registerModel({ initial, nullIsZero: true }) as Model<unknown>),
];
