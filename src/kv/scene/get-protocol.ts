/** Looks up a protocol by its name, or by the name of its standalone data path, which schedules use. */
import { UserError } from '../../base/user-error.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';

/** Throws a `UserError` for an unknown name. */
export function getProtocol(name: string): Protocol {
  const found =
    loadProtocol(name) ??
    PROTOCOL_NAMES.map((candidate) => loadProtocol(candidate)?.dataPath).find(
      (candidate) => candidate?.name === name,
    );
  if (found !== undefined) return found;
  throw new UserError(
    `Unknown protocol "${name}".`,
    `Available protocols: ${PROTOCOL_NAMES.join(', ')}.`,
  );
}
