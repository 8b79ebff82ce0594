/** Describes the table of exits for the manual. */
import { SEVERITIES, type Severity } from '../../src/cluster/exits/classify-exit.ts';
import { type Circumstance, EXIT_TABLE } from '../../src/cluster/exits/assess-exit.ts';

const COLUMNS: Record<Severity, string> = {
  clean: 'Code 0',
  error: 'Ordinary',
  abnormal: 'Abnormal',
  exception: 'Exception',
  fatal: 'Fatal',
  suspect: 'Suspect',
  bug: 'Bug',
};

const ROWS: Record<Circumstance, string> = {
  host: 'its host became unreachable',
  declared: "a pattern in the [target's](targets.md#custom-targets) `mayExit` matches it",
  listed: '`mayExit` lists its code or [its service](tests.md#crashes)',
  delay: 'a dependency was delayed',
  dependency: 'a dependency had another fault',
  damage: 'its files were damaged',
  disk: 'a disk error was injected',
  membership: 'it was being removed or added',
  restart: 'a restart policy applies',
  completion: 'a Compose service completed',
  spared: 'the service is spared',
  abort: '`disconnect` had just used `ss -K`',
  port: 'its port was taken',
  clock: 'its clock was moved',
  knobs: "it was starting with [the seed's server settings](targets.md#server-settings)",
};

/** Returns the header and the rows. */
export function buildExitTable(): [header: string[], rows: string[][]] {
  const rows = Object.entries(EXIT_TABLE).map(([circumstance, effects]) => [
    ROWS[circumstance as Circumstance],
    ...effects,
  ]);
  return [['Circumstance', ...SEVERITIES.map((severity) => COLUMNS[severity])], rows];
}
