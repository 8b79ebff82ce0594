/** Which of our protocols a person means. */
import { UserError } from '../../base/user-error.ts';
import type { Protocol } from './protocol.ts';
import { loadProtocol, PROTOCOL_NAMES, protocolWithBug } from './protocols.ts';

/** The one that was named, or that has the planted bugs that were named, or the default one. Throws a `UserError`. */
export function protocolOf(name: string | undefined, bugs: readonly string[] = []): Protocol {
  const [bug] = bugs.flatMap((names) => names.split(','));
  const owner = name === undefined && bug !== undefined ? protocolWithBug(bug.trim()) : undefined;
  const protocol = owner ?? loadProtocol(name ?? (PROTOCOL_NAMES[0] as string));
  if (protocol !== undefined) return protocol;
  throw new UserError(`there is no protocol "${name}".`, `Choose: ${PROTOCOL_NAMES.join(', ')}.`);
}
