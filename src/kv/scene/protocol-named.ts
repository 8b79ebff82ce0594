/** A protocol by its name, or by that of its data path alone, which lists of steps name. */
import { UserError } from '../../base/user-error.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { loadProtocol, PROTOCOL_NAMES } from '../protocols/protocols.ts';

/** Throws a `UserError` where there is none. */
export function protocolNamed(name: string): Protocol {
  const found =
    loadProtocol(name) ??
    PROTOCOL_NAMES.map((one) => loadProtocol(one)?.dataPath).find((one) => one?.name === name);
  if (found !== undefined) return found;
  throw new UserError(`there is no protocol "${name}".`, `Choose: ${PROTOCOL_NAMES.join(', ')}.`);
}
