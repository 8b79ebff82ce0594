import { dockerSkipReason } from '../lab.case.ts';
import { findCompose } from './compose-command.ts';

/** Returns why this machine cannot run Compose projects, or undefined if it can. CI installs what they need. */
export async function composeSkipReason(): Promise<string | undefined> {
  return (await dockerSkipReason()) ?? ((await findCompose()) ? undefined : 'needs Docker Compose');
}
