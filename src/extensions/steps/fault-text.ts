/** Describes a disturbance of a step, in the same words for experiments and triggers. */
import type { Experiment } from '../../checkers/steps/step-events.ts';
import type { Step } from './relay/link.ts';

export function describeMoment(side: Experiment['side'], { link, isPushed }: Step): string {
  if (side === 'request') return `before this reaches ${link.route.to}`;
  if (side === 'transaction') return 'after that reply, while its transaction is open';
  if (side === 'between')
    return `before that reply arrives, and ${link.route.to} closes the connection`;
  return `before that ${isPushed ? 'message' : 'reply'} arrives`;
}

export function describeFault(
  { kind, side }: Pick<Experiment, 'kind' | 'side'>,
  step: Step,
): string {
  const { from } = step.link.route;
  if (side === 'partial') return `the connection of ${from} is closed in the middle of that reply`;
  const fault = kind === 'kill' ? `${from} is killed` : `the connection of ${from} is reset`;
  return `${fault} ${describeMoment(side, step)}`;
}
