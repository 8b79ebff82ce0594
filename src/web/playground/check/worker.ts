/** A message from the checker's worker, which runs the page's own script without a document. */
import { UserError } from '../../../base/user-error.ts';
import type { CheckProgress } from '../../../checkers/linearizable.ts';
import { type CheckRequest, type VerdictSummary, checkFile } from './check-file.ts';

export type WorkerMessage =
  | { readonly type: 'progress'; readonly progress: CheckProgress }
  | { readonly type: 'verdict'; readonly verdict: VerdictSummary }
  | { readonly type: 'page'; readonly html: string }
  /** An error, with an optional hint on how to fix it. */
  | { readonly type: 'refused'; readonly message: string; readonly hint: string | undefined };

const PROGRESS_MS = 100;

/** Handles check requests from the page. */
export function listen(): void {
  const post = (message: WorkerMessage): void => postMessage(message);
  let lastProgressAt = 0;
  const onProgress = (progress: CheckProgress): void => {
    if (performance.now() - lastProgressAt < PROGRESS_MS) return;
    lastProgressAt = performance.now();
    post({ type: 'progress', progress });
  };
  addEventListener('message', ({ data }: MessageEvent<CheckRequest>) => {
    checkFile(data, onProgress, (verdict) => post({ type: 'verdict', verdict })).then(
      (html) => post({ type: 'page', html }),
      (error: unknown) => {
        const { message } = error as Error;
        const hint = error instanceof UserError ? error.hint : 'This is a bug in hermes.';
        post({ type: 'refused', message, hint });
      },
    );
  });
}
