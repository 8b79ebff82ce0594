/**
 * The format of CRAQ's state in the transcripts of test scripts: each key shows its clean version, followed by its
 * dirty versions.
 */
import { MEMBERSHIP_TIMER } from '../membership.ts';
import { MEMBERSHIP_COMMANDS, QUIET } from '../membership/script-commands.ts';
import { formatValue } from '../script/operation-syntax.ts';
import type { ScriptDialect } from '../script/script-dialect.ts';
import { SCRIPTED_COMMANDS } from '../scripted-commands.ts';
import { type Core, cleanVersion, type CraqState } from './state.ts';
import { formatKeyVersion, type VersionedValue } from './version.ts';

const TRANSCRIPT: ScriptDialect<CraqState> = {
  lines({ core }) {
    return new Map(
      [...core.store.keys()].toSorted().map((key) => [key, formatVersions(core, key)]),
    );
  },
  unseen: '0',
  quietTimers: [...QUIET.quietTimers, 'tick', 'transfer'],
  quietMessages: QUIET.quietMessages,
  runs: (timer) => timer.startsWith(MEMBERSHIP_TIMER),
};

/** The commands and transcript format of test scripts for CRAQ with its membership service. */
export const CRAQ_SCRIPT: ScriptDialect<CraqState> = {
  ...TRANSCRIPT,
  commands: MEMBERSHIP_COMMANDS,
};

/**
 * The commands and transcript format of test scripts for CRAQ without its membership service, in which the script
 * installs the views.
 */
export const CHAIN_SCRIPT: ScriptDialect<CraqState> = {
  ...TRANSCRIPT,
  commands: SCRIPTED_COMMANDS,
};

function formatVersions(core: Core, key: string): string {
  const dirty = core.dirty.get(key)?.updates ?? [];
  const clean = cleanVersion(core, key);
  return [formatVersion(clean), ...dirty.map((update) => `dirty ${formatVersion(update)}`)].join(
    ', ',
  );
}

function formatVersion({ version, value }: VersionedValue): string {
  return version.n === 0 ? '0' : `${formatKeyVersion(version)} =${formatValue(value)}`;
}
