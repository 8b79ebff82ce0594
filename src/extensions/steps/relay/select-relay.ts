/** Selects the relay for the system of a test. */
import type { Attachment } from '../../../runner/setup/extension.ts';
import type { TestExtension } from '../../test-file/extension.ts';
import type { Adjustments } from './adjustments.ts';
import { ComposeRelay } from './compose-relay.ts';
import { ProcessRelay } from './process-relay.ts';
import type { RelayFactory } from './relay.ts';

export function selectRelay(
  { system, test }: TestExtension,
  { plan, start }: Attachment,
  adjustments: Adjustments,
): RelayFactory {
  if (system.kind !== 'processes') return (options) => new ComposeRelay(options);
  const spared = plan.services?.spared ?? [];
  const leavesSetupData = typeof test.setup === 'function' && test.teardown === undefined;
  return (options) =>
    new ProcessRelay({ ...options, ...system, ...start, spared, adjustments, leavesSetupData });
}
