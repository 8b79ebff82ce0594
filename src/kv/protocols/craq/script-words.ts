/** Describes CRAQ in script transcripts: each key shows its clean version, followed by its dirty versions. */
import { MEMBERSHIP_TIMER } from '../membership.ts';
import { MEMBERSHIP_WORDS, QUIET } from '../membership/script-words.ts';
import { showValue } from '../script/operation-words.ts';
import type { ScriptWords } from '../script/script-words.ts';
import { SCRIPTED_WORDS } from '../scripted-words.ts';
import { type Core, cleanOf, type CraqState } from './state.ts';
import { printVersion, type Held } from './version.ts';

const SHOWN: ScriptWords<CraqState> = {
  lines({ core }) {
    return new Map([...core.store.keys()].toSorted().map((key) => [key, versions(core, key)]));
  },
  unseen: '0',
  quietTimers: [...QUIET.quietTimers, 'tick', 'copy'],
  quietMessages: QUIET.quietMessages,
  runs: (timer) => timer.startsWith(MEMBERSHIP_TIMER),
};

/** The script dialect for CRAQ with the reliable membership service. */
export const CRAQ_SCRIPT: ScriptWords<CraqState> = { ...SHOWN, words: MEMBERSHIP_WORDS };

/** The script dialect for the chain alone, where the script installs the views. */
export const CHAIN_SCRIPT: ScriptWords<CraqState> = { ...SHOWN, words: SCRIPTED_WORDS };

function versions(core: Core, key: string): string {
  const dirty = core.dirty.get(key)?.updates ?? [];
  const clean = cleanOf(core, key);
  return [print(clean), ...dirty.map((update) => `dirty ${print(update)}`)].join(', ');
}

function print({ version, value }: Held): string {
  return version.n === 0 ? '0' : `${printVersion(version)} =${showValue(value)}`;
}
