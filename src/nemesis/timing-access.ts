/** Reads and changes the timing of a fault. */
import type {
  Activity,
  End,
  Episode,
  Handover,
  Part,
  Precondition,
  Prolongation,
  Timing,
  Trigger,
  Wait,
} from './timing.ts';

type Variant<Union, Type> = Extract<Union, { readonly type: Type }>;

const IS_TRIGGER: { readonly [W in Wait as W['type']]: W extends Trigger ? true : false } = {
  lagging: false,
  settled: false,
  recovered: false,
  leader: false,
  follower: false,
  busy: true,
  operation: true,
  message: true,
  'disk-operation': true,
  'disk-writes': true,
  takeover: true,
};

/** Whether a variant still applies if its fault is repeated without the rest of its schedule. */
const STANDS_ALONE: {
  readonly wait: Record<Wait['type'], boolean>;
  readonly end: Record<End['type'], boolean>;
  readonly part: Record<Part['type'], boolean>;
} = {
  wait: {
    lagging: false,
    settled: false,
    recovered: false,
    leader: false,
    follower: true,
    busy: false,
    operation: true,
    message: false,
    'disk-operation': true,
    'disk-writes': false,
    takeover: false,
  },
  end: {
    duration: true,
    outage: true,
    enclosed: false,
    last: false,
    crash: false,
    failover: true,
    reaction: true,
    takeover: true,
  },
  part: { handover: true, episode: false, repetition: true },
};

export function findWait<T extends Wait['type']>(
  fault: Timing,
  type: T,
): Variant<Wait, T> | undefined {
  return listWaits(fault).find((wait): wait is Variant<Wait, T> => wait.type === type);
}

export function findTrigger(fault: Timing): Trigger | undefined {
  return listWaits(fault).find(isTrigger);
}

export function findActivity<T extends Activity['type']>(
  { during }: Timing,
  type: T,
): Variant<Activity, T> | undefined {
  return during?.find((activity): activity is Variant<Activity, T> => activity.type === type);
}

export function findEpisode({ part }: Timing): Episode | undefined {
  return part?.type === 'episode' ? part : undefined;
}

export function findHandover({ part }: Timing): Handover | undefined {
  return part?.type === 'handover' ? part : undefined;
}

export function findProlongation({ end }: Timing): Prolongation | undefined {
  return 'prolongation' in end ? end.prolongation : undefined;
}

export function findSequence({ due }: Timing): number | undefined {
  return due.type === 'time' ? undefined : due.sequence;
}

/** Returns how long the system may recover from the previous fault, if this one waits for that. */
export function findRecoveryNs({ due }: Timing): number | undefined {
  return due.type === 'after' ? due.recoveryNs : undefined;
}

export function isHandover({ part }: Timing): boolean {
  return part?.type === 'handover';
}

export function isInEpisode({ part }: Timing): boolean {
  return part?.type === 'episode';
}

export function isCompanion({ due }: Timing): boolean {
  return due.type === 'with';
}

/** Returns whether the fault is left out once a lagging node has caught up. */
export function needsLaggingNode(fault: Timing): boolean {
  return (
    findWait(fault, 'lagging') !== undefined || findWait(fault, 'disk-operation')?.orSkip === true
  );
}

/** Replaces each companion with the fault that it accompanies. */
export function listPrincipals<F extends Timing>(faults: readonly F[]): F[] {
  const latest = new Map<number | undefined, F>();
  return faults.map((fault) => {
    if (!isCompanion(fault)) latest.set(findSequence(fault), fault);
    return latest.get(findSequence(fault)) ?? fault;
  });
}

/** Moves a fault into a sequence. One that had a fixed time then follows the previous fault. */
export function withSequence<F extends Timing>(fault: F, sequence: number): F {
  const { due } = fault;
  return {
    ...fault,
    due: due.type === 'time' ? { type: 'after', sequence } : { ...due, sequence },
  };
}

/** Adds a precondition, which follows the fault's other ones. */
export function withPrecondition<F extends Timing>(fault: F, precondition: Precondition): F {
  const preconditions = [...withTrigger(fault, undefined).waits, precondition];
  return withTrigger({ ...fault, waits: preconditions }, findTrigger(fault));
}

/** Replaces or removes the fault's trigger. */
export function withTrigger<F extends Timing>(fault: F, trigger: Trigger | undefined): F {
  const preconditions = listWaits(fault).filter((wait) => !isTrigger(wait));
  return { ...fault, waits: trigger === undefined ? preconditions : [...preconditions, trigger] };
}

/** Replaces or, without a name, removes the maintenance operation that the fault interrupts. */
export function withMaintenance<F extends Timing>(fault: F, name: string | undefined): F {
  const during = fault.during?.filter(({ type }) => type !== 'maintenance') ?? [];
  if (name !== undefined) during.push({ type: 'maintenance', name });
  return { ...fault, during: during.length === 0 ? undefined : during };
}

/** Prepares a fault for a retry or a trial, which lack the faults that it was planned with. */
export function detach<F extends Timing>(fault: F): F {
  const { waits, end, part } = fault;
  return {
    ...fault,
    waits: waits.filter(({ type }) => STANDS_ALONE.wait[type]),
    end: STANDS_ALONE.end[end.type] ? end : { type: 'duration' },
    part: part !== undefined && STANDS_ALONE.part[part.type] ? part : undefined,
  };
}

/** The methods of a union of arrays cannot narrow its elements. */
function listWaits({ waits }: Timing): readonly Wait[] {
  return waits;
}

function isTrigger(wait: Wait): wait is Trigger {
  return IS_TRIGGER[wait.type];
}
