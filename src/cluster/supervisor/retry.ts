/** Retries `attempt` until it returns true. Returns false if `signal` aborts first. */
export async function retryUntil(
  signal: AbortSignal,
  delayMs: number,
  attempt: () => Promise<boolean>,
): Promise<boolean> {
  while (!signal.aborted) {
    if (await attempt().catch(() => false)) return true;
    await new Promise((resolve) => setTimeout(resolve, delayMs));
  }
  return false;
}
