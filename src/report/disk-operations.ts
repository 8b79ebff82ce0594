/** Describes the disk operations that a run or a hunt has covered, and the maintenance operations of a run. */
import { count, plural } from '../base/format.ts';
import { DISK_PHASES, type DiskCoverage } from '../nemesis/disk-coverage.ts';
import type { Results } from '../runner/run/results/results.ts';
import { labelRows, type Line } from './text.ts';

const PHASE_NAMES = { running: 'while running', recovery: 'during recovery' };
/** The number of operations that are listed without `--verbose`. */
const MAX_LISTED = 4;

export function listCrashPointLines(coverage: DiskCoverage | undefined, verbose = false): Line[] {
  if (coverage === undefined) return [];
  const [running, recovery] = DISK_PHASES.map((phase) => {
    const operations = Object.values(coverage[phase]);
    return `${count(operations.filter(({ crashed }) => crashed > 0).length)} of ${count(operations.length)}`;
  });
  const missed = DISK_PHASES.flatMap((phase) =>
    Object.keys(coverage[phase])
      .filter((operation) => coverage[phase][operation]?.crashed === 0)
      .toSorted()
      .map((operation) => `at the ${operation}, ${PHASE_NAMES[phase]}`),
  );
  const rows =
    verbose || missed.length <= MAX_LISTED + 1
      ? missed
      : [
          ...missed.slice(0, MAX_LISTED),
          `and ${count(missed.length - MAX_LISTED)} more in the report`,
        ];
  return [
    [
      'crash points',
      `a node was crashed at ${running} distinct disk operations ${PHASE_NAMES.running}, and at ${recovery} ${PHASE_NAMES.recovery}`,
    ],
    ...labelRows('not crashed', rows),
  ];
}

/** An error is shown only if the operation never succeeded, because faults make some calls fail. */
export function listMaintenanceLines({
  faults,
  maintenance: inBackground = [],
}: Pick<Results, 'faults' | 'maintenance'>): Line[] {
  const records = faults.flatMap(({ maintenance }) => maintenance ?? []);
  const rows = Array.from(
    Map.groupBy(records, ({ name }) => name),
    ([name, same]) => {
      const succeeded = same.reduce((sum, record) => sum + record.succeeded, 0);
      const error = succeeded === 0 && same.find((record) => record.error !== undefined)?.error;
      return `${name} before ${plural(same.length, 'fault')}, completed ${plural(succeeded, 'time')}${error ? `: ${error}` : ''}`;
    },
  );
  const background = inBackground.map(({ name, succeeded, error }) => {
    const failure = succeeded === 0 && error !== undefined ? `: ${error}` : '';
    return `${name} in the background, completed ${plural(succeeded, 'time')}${failure}`;
  });
  return labelRows('maintenance', [...rows, ...background]);
}
