/**
 * Shared by `hermes cluster up|join|leave|replace|reset`: shows a change that takes a while, and on Ctrl-C says what
 * state it is in.
 */
import type { Watch } from './members.ts';
import { HermesCommand } from '../hermes-command.ts';

export abstract class ChangeCommand extends HermesCommand {
  /** Runs the change and prints its lines. Returns the rest of its result. */
  protected async show<T extends { readonly lines: readonly string[] }>(
    title: string,
    change: (watch: Watch) => Promise<T>,
  ): Promise<Omit<T, 'lines'>> {
    const { cancelOnSignals, endBySignal } = await import('./cancel.ts');
    const { showSteps } = await import('./steps.ts');
    const cancel = cancelOnSignals();
    let state: string | undefined;
    const watched = (onPhase: Watch['onPhase']): Promise<T> =>
      change({ onPhase, onState: (text) => (state = text), signal: cancel.signal });
    try {
      const done = await (this.silent ? watched(() => {}) : showSteps(title, watched));
      const { lines, ...result } = done;
      for (const line of lines) this.log(line);
      return result;
    } catch (error) {
      if (cancel.by !== undefined && state !== undefined) this.note(`${state}.`);
      return await endBySignal(cancel, error);
    } finally {
      cancel.release();
    }
  }
}
