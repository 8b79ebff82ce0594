/** Starts the system of a run together with its extensions, and starts again if one of them asks for that. */
import type { RuntimeOptions } from '../../../cluster/runtime.ts';
import type { System } from '../../../cluster/system.ts';
import type { Target } from '../../../cluster/target.ts';
import type { OpenRun, RunExtension } from '../run-extension.ts';
import { truncateLogs } from '../logs/run-logs.ts';

/** One attempt to start a run's system. */
export interface Start {
  /** The number of earlier attempts, whose data may remain in a database that outlives them. */
  readonly restarts: number;
  readonly signal: AbortSignal;
  /** Abandons this attempt for one with a new system and new extensions. The caller must not give the same reason forever. */
  readonly restart: (reason: string) => void;
}

export interface OpenRunOptions {
  readonly target: Target;
  readonly logDir: string;
  readonly signal: AbortSignal;
  onPhase(phase: string): void;
  attach(start: Start): Promise<readonly RunExtension[]>;
  open(
    target: Target,
    beforeStart: RuntimeOptions['beforeStart'],
    signal: AbortSignal,
  ): Promise<System>;
}

/** Starts a system, and prepares the extensions in turn. Everything is closed if that fails. */
export async function openRun(options: OpenRunOptions): Promise<OpenRun> {
  for (let restarts = 0; ; restarts++) {
    const abandoned = new AbortController();
    const signal = AbortSignal.any([options.signal, abandoned.signal]);
    const restart = (reason: string): void => abandoned.abort(new Error(reason));
    try {
      const extensions = await options.attach({ restarts, signal, restart });
      return await startOnce(options, extensions, signal, abandoned.signal);
    } catch (error) {
      if (!abandoned.signal.aborted) throw error;
      options.signal.throwIfAborted();
    }
    options.onPhase(`starting again, because ${(abandoned.signal.reason as Error).message}`);
    truncateLogs(options.logDir);
  }
}

async function startOnce(
  options: OpenRunOptions,
  extensions: readonly RunExtension[],
  signal: AbortSignal,
  abandoned: AbortSignal,
): Promise<OpenRun> {
  let system: System | undefined;
  const stop: OpenRun['stop'] = async () => {
    const left: string[] = [];
    for (const extension of extensions) left.push(...((await extension.close?.()) ?? []));
    return { left: [...left, ...((await system?.stop())?.left ?? [])] };
  };
  const review = async (hasFailed: boolean): Promise<void> => {
    for (const extension of extensions)
      if (!signal.aborted) await extension.reviewStart?.(hasFailed);
  };
  try {
    system = await options.open(
      extensions.reduce((inner, each) => each.wrapTarget?.(inner) ?? inner, options.target),
      async (cluster) => {
        for (const extension of extensions) await extension.beforeStart?.(cluster);
      },
      signal,
    );
    for (const extension of extensions) await extension.prepare?.(system);
    await review(false);
    abandoned.throwIfAborted();
    return { system, extensions, stop };
  } catch (error) {
    await review(true).finally(stop);
    throw error;
  }
}
