/** Limits and reports the steps that depend on the engine's network: pulls and the installation of packages. */
import type { Engine } from '../engine.ts';

export const DOWNLOAD_TIMEOUT_MS = 600_000;
/** An engine reports an unreachable registry within about 30 s, but may wait indefinitely for one that is connected. */
const RESPONSE_TIMEOUT_MS = 60_000;
const PROGRESS_INTERVAL_S = 30;

/** Announces a step, and repeats the announcement while the step runs, so that a slow network does not look like a hang. */
export async function reportProgress(
  text: string,
  onStep: (text: string) => void,
  step: () => Promise<unknown>,
): Promise<void> {
  onStep(text);
  let seconds = 0;
  const remind = (): void => onStep(`${text} (${(seconds += PROGRESS_INTERVAL_S)} s so far)`);
  const timer = setInterval(remind, PROGRESS_INTERVAL_S * 1000);
  await step().finally(() => clearInterval(timer));
}

/** Pulls an image, with `env` added to the client's environment. Throws an error that names the cause. */
export async function pullImage(
  engine: Engine,
  image: string,
  onStep: (text: string) => void,
  env: NodeJS.ProcessEnv = {},
): Promise<void> {
  const silence = new AbortController();
  const timer = setTimeout(() => silence.abort(), RESPONSE_TIMEOUT_MS);
  const onOutput = (text: string): void => {
    // The client prints this line before it contacts the engine.
    if (!/^Using default tag: .*\n$/.test(text)) clearTimeout(timer);
  };
  const options = { timeoutMs: DOWNLOAD_TIMEOUT_MS, signal: silence.signal, env, onOutput };
  try {
    await reportProgress(`image: pulling ${image}`, onStep, () =>
      engine.call(['pull', image], options),
    );
  } catch (error) {
    if (!silence.signal.aborted) throw error;
    const reason = `the registry did not respond within ${RESPONSE_TIMEOUT_MS / 1000} s`;
    throw new Error(`docker pull ${image}: ${reason}`, { cause: error });
  } finally {
    clearTimeout(timer);
  }
}
