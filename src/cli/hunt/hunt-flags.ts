/** Converts the flags of `hermes hunt` to its options. */
import { shellQuote } from '../../base/shell-quote.ts';
import { compilePatterns } from '../../checkers/analyze/log-patterns.ts';
import type { HuntView } from '../../search/hunt/hunt.ts';
import { formatFlags } from '../../runner/plan/plan-request.ts';
import { parseShard } from '../../runner/setup/shard.ts';
import { toCheckLimits, toPlanRequest } from '../fuzz/fuzz-flags.ts';
import { readKnown } from '../read-known.ts';
import { canShowLiveView } from '../terminal.ts';
import { parseBudget } from '../time-budget.ts';
import type { HuntFlags } from './flags.ts';
import type { HuntSession } from './hunt-session.ts';
import { openHuntView } from './hunt-view.ts';

interface Output {
  readonly json: boolean;
  readonly verbosity: 'quiet' | 'normal' | 'verbose';
  /** Prints a line of progress on stderr. */
  readonly note: (line: string) => void;
}

const NO_VIEW: HuntView = { update: () => {}, say: () => {}, close: () => {} };

/** Throws a `UserError` for an invalid value or a file that cannot be used. */
export async function toHuntOptions(
  flags: HuntFlags & { readonly test?: string | undefined },
  { json, verbosity, note }: Output,
): Promise<HuntSession> {
  compilePatterns(flags['log-pattern']);
  const request = toPlanRequest(flags, flags.test);
  const settings = {
    check: toCheckLimits(flags),
    logPatterns: flags['log-pattern'],
  };
  const ownFlags = [
    `--for ${shellQuote(flags.for)}`,
    flags.jobs !== undefined && `--jobs ${flags.jobs}`,
    flags.known !== undefined && `--known ${shellQuote(flags.known)}`,
    !flags.shrink && '--no-shrink',
  ];
  // A shard shows its progress even with --json, because it runs for a long time and its output goes to a file.
  const isSilent =
    verbosity === 'quiet' || (json && flags.shard === undefined && verbosity !== 'verbose');
  const live = !json && verbosity === 'normal' && canShowLiveView();
  return {
    request,
    settings,
    command: ['hermes hunt', ...formatFlags(request, settings), ...ownFlags.filter(Boolean)].join(
      ' ',
    ),
    budgetMs: parseBudget(flags.for),
    known: await readKnown(flags.known),
    shard: flags.shard === undefined ? undefined : parseShard(flags.shard),
    seed: flags.seed,
    jobs: flags.jobs,
    shrink: flags.shrink,
    store: flags.store,
    verbose: verbosity === 'verbose',
    openView: async () => (isSilent ? NO_VIEW : openHuntView({ live, note })),
  };
}
