/**
 * A set that only grows, where each element is followed through all reads (Jepsen's `set-full`).
 *
 * An element is *known* once it is acknowledged, or once the first read that shows it has ended. If a read that
 * begins later does not show it, the element is *lost* if no later read shows it, else *stale*. `stableMs` is the
 * time from when it is known to the last read without it: 0 in a linearizable set.
 */
import type { Value } from '../../base/operation.ts';
import { within } from '../../base/within.ts';
import { quantile } from './quantile.ts';
import { type Call, idOf, isOk, said } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import {
  type Element,
  type ReadSet,
  losing,
  readSets,
  shows,
  strangers,
  verifyStranger,
} from './elements.ts';
import {
  type Calls,
  type Evidence,
  type Finding,
  type Property,
  cannotJudge,
  keyAnomaly,
} from './property.ts';

/** Reports lost elements as anomalies; stale ones are only counted. */
export const setFull: Property = {
  name: 'set-full',
  demands: 'no known element disappears for good; nothing that nobody added, nothing twice',
  wants: 'It wants additions (add, append), and reads of the whole set after them.',
  judge: (calls) => follow(calls, false),
  verify: verifyElement,
  plants: (calls) => plantMissing(calls, true),
};

/** As `set-full`, but reports stale elements too. */
export const setFullLinearizable: Property = {
  ...setFull,
  name: 'set-full-linearizable',
  demands: 'every read shows every element that was known when it began',
  judge: (calls) => follow(calls, true),
  plants: (calls) => [...plantMissing(calls, true), ...plantMissing(calls, false)],
};

function follow(calls: Calls, linearizable: boolean): Finding {
  const sets = readSets(calls);
  if (typeof sets === 'string') return cannotJudge(sets);
  const anomalies: Anomaly[] = [];
  const count = { elements: 0, stable: 0, stale: 0, lost: 0, neverRead: 0 };
  const latencies: number[] = [];
  for (const set of sets) {
    const absent = lastAbsences(set);
    const present = presences(set);
    for (const [id, element] of set.elements) {
      count.elements++;
      const seen = present.get(id);
      const known = knownOf(element, seen?.first);
      const gone = absent.get(id);
      if (known === undefined || gone === undefined || gone.call < known.ret) {
        if (seen === undefined) count.neverRead++;
        else {
          count.stable++;
          latencies.push(0);
        }
        continue;
      }
      const lost = seen === undefined || seen.last.call < gone.call;
      if (lost) count.lost++;
      else {
        count.stale++;
        latencies.push(Math.max(0, gone.invoke.time - (known.end?.time ?? 0)) / 1e6);
      }
      if (lost || linearizable)
        anomalies.push(missed(element, known, gone, lost ? 'lost' : 'stale'));
    }
    for (const read of set.reads) anomalies.push(...strangers(set, read));
  }
  const { stable, stale, lost } = count;
  return {
    observed: stable + stale + lost,
    keys: sets.length,
    anomalies,
    figures: {
      ...count,
      stableMsP50: quantile(latencies, 0.5),
      stableMsP99: quantile(latencies, 0.99),
      stableMsMax: quantile(latencies, 1),
    },
  };
}

/** For each element the last read (by its call) that does not show it. Linear in the size of the reads. */
function lastAbsences({ elements, reads }: ReadSet): Map<number | string, Call> {
  const absent = new Map<number | string, Call>();
  // Elements that all later reads show. Each turn keeps those that this read shows too.
  let open: readonly (number | string)[] = [...elements.keys()];
  for (const read of reads.toReversed()) {
    const still: (number | string)[] = [];
    for (const id of open)
      if (read.times.has(id)) still.push(id);
      else absent.set(id, read.call);
    open = still;
  }
  return absent;
}

interface Presence {
  /** The read with the element that ended first, and the one that began last. */
  first: Call;
  last: Call;
}

function presences({ reads }: ReadSet): Map<number | string, Presence> {
  const present = new Map<number | string, Presence>();
  for (const { call, times } of reads)
    for (const id of times.keys()) {
      const seen = within(present, id, () => ({ first: call, last: call }));
      seen.last = call;
      if (call.ret < seen.first.ret) seen.first = call;
    }
  return present;
}

/** The operation by which the element became known. */
function knownOf({ acked }: Element, first: Call | undefined): Call | undefined {
  return acked !== undefined && acked.ret < (first?.ret ?? Infinity) ? acked : first;
}

function missed({ value }: Element, known: Call, read: Call, type: 'lost' | 'stale'): Anomaly {
  const how = known.invoke.f === 'read' ? 'had shown it' : 'was acknowledged';
  const then =
    type === 'lost' ? 'and no read that began later shows it' : 'although a later one does';
  const why = `${JSON.stringify(value)} was there: ${said(known)} ${how}. ${said(read)}, which began after that, does not show it, ${then}.`;
  return keyAnomaly(type, why, [known, read], { element: value });
}

function verifyElement(evidence: Evidence): string | undefined {
  const { calls, anomaly, first: known, last: read } = evidence;
  if (anomaly.type !== 'lost' && anomaly.type !== 'stale') return verifyStranger(evidence);
  if (!isOk(known) || !isOk(read) || known.ret > read.call) return 'the read did not begin later';
  const element = anomaly.detail?.['element'] as Value;
  const wasThere =
    known.invoke.f === 'read' ? shows(known, element) : idOf(known.invoke.value) === idOf(element);
  if (!wasThere || known.invoke.key !== read.invoke.key) return 'the element was not there';
  if (shows(read, element)) return 'the read shows the element';
  const again = calls.all.some(
    (call) =>
      call.invoke.f === 'read' &&
      call.invoke.key === read.invoke.key &&
      isOk(call) &&
      call.call > read.call &&
      shows(call, element),
  );
  return again === (anomaly.type === 'stale')
    ? undefined
    : 'it is lost, not stale, or the other way round';
}

/** A copy in which the last read lacks an element that was known; or, if `last` is false, the read before it. */
function plantMissing(calls: Calls, last: boolean): Calls[] {
  const sets = readSets(calls);
  if (typeof sets === 'string') return [];
  for (const set of sets) {
    const read = set.reads.at(last ? -1 : -2);
    const isLater = (id: number | string): boolean => set.reads.at(-1)?.times.has(id) === true;
    const copy = losing(calls, set, read, isLater);
    if (copy !== undefined) return [copy];
  }
  return [];
}
