/** A request or a reply on a relayed connection, as experiments and triggers receive it. */
import { redact } from '../../base/secrets.ts';
import type { Step } from './relay/link.ts';
import { nameGroup } from './step-requirements.ts';

export interface Message {
  readonly step: Step;
  readonly side: 'request' | 'reply';
  readonly timeMs: number;
  /** The same for the corresponding steps of all calls, whichever instance takes them. */
  readonly signature: string;
  readonly content: string;
  /** The keys that it mentions. A key outside the history, such as one of the preflight, is NaN. */
  readonly keys: readonly number[];
  /** Whether the application also takes such steps while no call is in flight. */
  readonly isBackground: boolean;
}

const MAX_TEXT_LENGTH = 1000;

export function beginsStep({ side, step }: Message): boolean {
  return side === 'request' || step.isPushed === true;
}

/** Returns a name such as `api → db BEGIN`, which is the same for all instances of the services. */
export function nameShape({ link: { route }, isPushed }: Step, shape: string): string {
  return `${nameGroup(route.from)} ${isPushed ? '←' : '→'} ${nameGroup(route.to)} ${limitText(shape)}`;
}

/** A secret would not be recognized once it has been cut. The end is kept, because it has the values of a statement. */
export function limitText(text: string): string {
  const masked = redact(text);
  const half = MAX_TEXT_LENGTH / 2;
  return masked.length <= MAX_TEXT_LENGTH
    ? masked
    : `${masked.slice(0, half - 1)}…${masked.slice(-half)}`;
}
