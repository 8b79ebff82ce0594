/** Connects a hunt to the terminal: its views, its signals and its report. */
import { extname } from 'node:path';
import { hunt, type HuntOptions, type HuntView } from '../../search/hunt/hunt.ts';
import type { HuntResult } from '../../search/hunt/hunt-result.ts';
import { huntPage } from '../../report/hunt/hunt-page.ts';
import { listenToSignals, type Signals } from '../fuzz/signals.ts';
import { SEARCH_TOOLS } from '../search-tools.ts';

export interface HuntSession extends HuntOptions {
  readonly openView: () => Promise<HuntView>;
}

export const HUNT_WORKER = new URL(`./main${extname(import.meta.url)}`, import.meta.url);

/** Returns the result so far after Ctrl-C or SIGTERM. Throws a `UserError` if the flags allow no run. */
export async function runHunt(session: HuntSession): Promise<HuntResult> {
  let signals: Signals | undefined;
  try {
    return await hunt(session, {
      worker: HUNT_WORKER,
      drawFailure: SEARCH_TOOLS.drawFailure,
      page: huntPage,
      async start() {
        const view = await session.openView();
        signals = listenToSignals(() => view.say('stopping: removing the clusters'));
        return { view, stop: AbortSignal.any([signals.interrupt, signals.abort]) };
      },
    });
  } finally {
    signals?.[Symbol.dispose]();
  }
}
