/** Selects the relay for the system of a test. */
import type { Attachment } from '../../../runner/setup/extension.ts';
import type { TestSystem } from '../../test-file/test-system.ts';
import type { Adjustments } from './adjustments.ts';
import { ComposeRelay } from './compose-relay.ts';
import { ProcessRelay } from './process-relay.ts';
import type { RelayFactory } from './relay.ts';

export function selectRelay(
  system: TestSystem,
  { plan, start }: Attachment,
  adjustments: Adjustments,
): RelayFactory {
  if (system.kind !== 'processes') return (options) => new ComposeRelay(options);
  const spared = plan.services?.spared ?? [];
  return (options) => new ProcessRelay({ ...options, ...system, ...start, spared, adjustments });
}
