/** Shows the progress of a hunt, either in a live view or as plain lines. */
import type { HuntView } from '../../search/hunt/hunt.ts';
import { plainHuntView } from './plain-view.ts';

export interface HuntViewOptions {
  /** Whether to use the live view, which needs a terminal and a build. */
  readonly live: boolean;
  note(line: string): void;
}

export async function openHuntView(options: HuntViewOptions): Promise<HuntView> {
  if (!options.live) return plainHuntView((line) => options.note(line));
  const { liveHuntView } = await import('./live-view.tsx');
  return liveHuntView();
}
