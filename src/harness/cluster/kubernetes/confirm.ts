/** Asks for consent before hermes touches pods that it did not create. */
import { createInterface } from 'node:readline/promises';
import { UserError } from '../../../base/user-error.ts';
import type { Layout } from '../compose/layout.ts';
import { logToStderr } from '../create-runtime.ts';
import { GATEWAY } from './leftovers.ts';
import type { Member } from './members.ts';

interface Consent {
  readonly context?: string | undefined;
  readonly namespace?: string | undefined;
  readonly yes?: boolean | undefined;
}

export async function confirmFaults(
  settings: Consent,
  members: readonly Member[],
  { groups, aimed }: Layout,
): Promise<void> {
  const list = (names: readonly string[]): string =>
    members
      .filter(({ name }) => names.includes(name))
      .map(({ template }) => template.metadata?.name)
      .join(' ');
  const peers = list(groups.flat().filter((name) => !aimed.includes(name)));
  logToStderr(
    [
      `hermes will test running pods in the namespace ${settings.namespace} of the context ${settings.context}.`,
      `  pods     ${list(aimed)}${peers && `, and their links to ${peers}`}`,
      '  faults   as planned, they may be partitioned, paused, killed, deleted or restarted, which can lose data',
      `  creates  the pod ${GATEWAY} and the run's keys or tables, and removes them afterwards`,
      '  leaves   exited ephemeral containers, which remain until a pod is replaced, and the annotation of a rollout',
    ].join('\n'),
  );
  if (settings.yes === true) return;
  if (!process.stdin.isTTY)
    throw new UserError(
      'testing existing pods needs confirmation, but stdin is not a terminal.',
      'Pass --yes to confirm.',
    );
  const prompt = createInterface({ input: process.stdin, output: process.stderr });
  const response = await prompt.question('Continue? [y/N] ').catch(() => '');
  prompt.close();
  if (!/^y(?:es)?$/i.test(response.trim())) throw new UserError('cancelled; nothing was changed.');
}
