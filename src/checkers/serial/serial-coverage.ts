/** Determines what a comparison has covered, and which of its requirements are unmet. */
import { joinList, plural } from '../../base/format.ts';
import type { Result } from './comparator.ts';
import type { Comparison, Difference, SubjectResult } from './comparison.ts';
import { formatSetting } from './difference-text.ts';
import type { Deviation } from './match-orders.ts';
import { isIgnorable } from './paths.ts';
import {
  type ComparisonEnd,
  type Execution,
  type Exemptions,
  getSubject,
  nameSubject,
  type Subject,
} from './serial-events.ts';
import type { SerialModel } from './serial-model.ts';

/** What the serial runs show about the effects of the actions. */
export interface Effects {
  /** The actions that have changed the normalized state. */
  readonly visible: ReadonlySet<string>;
  /** The other actions that have written, and those whose writes no relay could have seen. */
  readonly blind: readonly string[];
  readonly possiblyBlind: readonly string[];
  /** The actions that have never succeeded. */
  readonly rejected: readonly string[];
}

const MAX_NAMES = 4;

export function findEffects(model: SerialModel): Effects {
  const getAction = ({ calls }: Execution): string => calls.at(-1)?.action as string;
  const runs = model.listRepresentatives().filter(({ calls }) => calls.length > 0);
  const byChange = Map.groupBy(runs, (run) => model.changesState(run));
  const visible = new Set(byChange.get(true)?.map(getAction));
  const invisible = (byChange.get(false) ?? []).filter(
    (run) => !visible.has(getAction(run)) && run.calls.at(-1)?.outcome === 'ok',
  );
  const select = (matches: (own: Execution[]) => boolean): string[] =>
    [...Map.groupBy(invisible, getAction)].flatMap(([action, own]) => (matches(own) ? action : []));
  const byAction = Map.groupBy(
    model.all.flatMap((run) => run.calls),
    ({ action }) => action,
  );
  return {
    visible,
    rejected: [...byAction].flatMap(([action, own]) =>
      own.some(
        ({ outcome, error }) => outcome === 'ok' && (error === undefined || visible.has(action)),
      )
        ? []
        : action,
    ),
    blind: select((own) => own.some(({ hasWritten }) => hasWritten)),
    possiblyBlind: select((own) => own.every(({ hasWritten }) => hasWritten === undefined)),
  };
}

/** Returns whether a result could have shown a race. */
export function isSignificant({ execution, match }: Result, { visible }: Effects): boolean {
  const calls = execution.calls.slice(execution.schedule.before.length);
  return (
    match.kind !== 'inconclusive' &&
    calls.length > 1 &&
    execution.isSequential !== true &&
    calls.every(({ action }) => visible.has(action)) &&
    calls.some(({ outcome }) => outcome === 'ok')
  );
}

export function summarizeSubjects(
  required: readonly Subject[],
  results: readonly Result[],
  differences: readonly Difference[],
): SubjectResult[] {
  const tried = results.map(({ execution }) => getSubject(execution.schedule));
  const byName = Map.groupBy(results, (_, i) => nameSubject(tried[i] as Subject));
  const subjects = new Map(
    [...required, ...tried].map((each) => [nameSubject(each), each.toSorted()]),
  );
  return Array.from(subjects, ([name, actions]) => {
    const own = byName.get(name) ?? [];
    const compared = own.filter(({ match }) => match.kind !== 'inconclusive').length;
    const difference = differences.find(({ subject }) => subject === name);
    const status = difference ? { status: difference.kind, key: difference.key } : findStatus(own);
    return { name, actions, compared, ...status };
  });
}

function findStatus(
  results: readonly Result[],
): Pick<SubjectResult, 'status' | 'why' | 'remedy' | 'key'> {
  const key = results[0]?.execution.key;
  if (key === undefined) return { status: 'untried' };
  for (const { execution, match } of results)
    if ('explanation' in match)
      return { status: 'unconfirmed', why: match.explanation.join(' '), key: execution.key };
  for (const { match } of results)
    if (match.kind === 'inconclusive')
      return { status: 'inconclusive', why: match.why, remedy: match.remedy, key };
  return results.every(({ execution }) => execution.isSequential)
    ? {
        status: 'inconclusive',
        why: 'the calls never overlapped',
        remedy: 'the calls must be asynchronous',
        key,
      }
    : { status: 'serial', key };
}

export function listUnmet(
  subjects: readonly SubjectResult[],
  { blind, possiblyBlind, rejected }: Effects,
  uncompared: readonly string[],
  end: ComparisonEnd | undefined,
  atomic?: Exemptions,
): Comparison['unmet'] {
  const {
    unconfirmed = [],
    inconclusive = [],
    untried = [],
  } = Object.groupBy(subjects, ({ status }) => status);
  const omitted = (end?.omitted ?? [])
    .map(nameSubject)
    .filter((subject) => !untried.some(({ name }) => name === subject));
  const moreTime =
    'if calls timed out, raise "timeout"; if the time ran out, raise --time-limit or use --shard';
  return [
    ...unconfirmed.map(({ name, why }) => ({
      problem: `a difference of ${name} was not confirmed (${why})`,
      remedy: 'run the test again',
    })),
    ...Array.from(
      Map.groupBy(inconclusive, ({ why = '' }) => why),
      ([why, group]) => ({
        problem: `${abbreviate(group.map(({ name }) => name))} could not be compared, because ${why}`,
        remedy: group[0]?.remedy as string,
      }),
    ),
    untried.length > 0 && {
      problem: `the run did not try ${abbreviate(untried.map(({ name }) => name))}`,
      remedy: moreTime,
    },
    omitted.length > 0 && {
      problem: `the run did not complete ${plural(omitted.length, 'experiment')} of ${abbreviate([...new Set(omitted)])}`,
      remedy: moreTime,
    },
    end === undefined && { problem: 'the comparison was stopped', remedy: 'let the run finish' },
    rejected.length > 0 && {
      problem: `${joinList(rejected)} succeeded in no serial run`,
      remedy: 'check the request; a result such as false or { error } counts as a rejection',
    },
    uncompared.length > 0 && describeUncompared(uncompared, atomic),
    blind.length > 0 && {
      problem: `observe is blind to the writes of ${joinList(blind)}`,
      remedy: 'return the data that they change',
    },
    possiblyBlind.length > 0 && {
      problem: `observe shows no effect of ${joinList(possiblyBlind)}`,
      remedy: 'return the data that each action changes, and exempt one that only reads',
    },
  ].filter((each) => each !== false);
}

export function describeUncompared(
  paths: readonly string[],
  atomic?: Exemptions,
): Comparison['unmet'][number] {
  return {
    problem: `the calls change ${abbreviate(paths)}, which ${paths.length > 1 ? 'are' : 'is'} masked`,
    remedy: `return the part that they change as a member of its own, for this key only; if it does not matter, ${suggestIgnoring(paths, atomic)}`,
  };
}

/** One example suffices, and none is needed for the paths of a difference. */
export function describeOutliers(
  outliers: readonly Result<Deviation>[],
  differences: readonly Difference[],
  atomic: Exemptions | undefined,
): Comparison['unmet'] {
  const reported = differences.flatMap(({ paths }) => paths);
  const others = outliers.filter(({ match }) =>
    match.paths.some((path) => !reported.includes(path)),
  );
  if (others[0] === undefined) return [];
  const { execution, match } = others[0];
  const paths = others.flatMap((each) => each.match.paths);
  const problem = `${nameSubject(getSubject(execution.schedule))} left a masked value far from those of the serial runs: ${match.explanation.join(' ').slice(0, -1)}`;
  return [{ problem, remedy: `if that is correct, ${suggestIgnoring(paths, atomic)}` }];
}

/** The setting keeps the exemptions that the test has. */
function suggestIgnoring(
  paths: readonly string[],
  { except = [], ignore = [] }: Exemptions = {},
): string {
  if (!paths.every(isIgnorable)) return 'leave it out of observe';
  return `set ${formatSetting({ except, ignore: [...new Set([...ignore, ...paths])] })}`;
}

function abbreviate(names: readonly string[]): string {
  const rest = names.length - MAX_NAMES;
  return joinList(rest > 1 ? [...names.slice(0, MAX_NAMES), `${rest} more`] : names);
}
