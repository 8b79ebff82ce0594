/** `HERMES SESSION …`, through which `connect()` submits exactly-once commands. */
import {
  LEASE_TICK_MS,
  MAX_LEASE_MS,
  type SessionRequest,
  toSessionCommand,
} from '../protocols/rsm/client-table.ts';
import { LOG_PROTOCOLS } from '../protocols/rsm/log-protocols.ts';
import { type HostRequest, type HostResult, error } from './host-command.ts';

const USAGE =
  'HERMES SESSION expects OPEN nonce lease-ms, or APPLY session sequence acknowledged command';
const ID = /^[\w-]{1,64}$/;
const COUNT = /^\d{1,15}$/;

export function session(request: HostRequest): HostResult {
  const { replica } = request;
  if (!replica.hasStateMachine)
    return error(
      `exactly-once commands require a replica that serve() started with one of the protocols ${LOG_PROTOCOLS.join(', ')}; this one runs the key-value store with ${replica.status().protocol}`,
    );
  const parsed = parseRequest(request);
  if (parsed === undefined) return error(USAGE);
  if (parsed.kind === 'open' && (parsed.leaseMs < LEASE_TICK_MS || parsed.leaseMs > MAX_LEASE_MS))
    return error(`the lease must be from ${LEASE_TICK_MS} to ${MAX_LEASE_MS} ms`);
  // A client retries these commands independently of each other, so they have no order to preserve.
  request.session.isOrdered = false;
  return { submit: toSessionCommand(parsed) };
}

function parseRequest({ args, words }: HostRequest): SessionRequest | undefined {
  const [, verb = '', id = '', first = '', second = ''] = words;
  if (!ID.test(id) || !COUNT.test(first)) return undefined;
  if (verb.toLowerCase() === 'open' && args.length === 4 && id.length <= 32)
    return { kind: 'open', nonce: id, leaseMs: Number(first) };
  if (verb.toLowerCase() !== 'apply' || args.length !== 6 || !COUNT.test(second)) return undefined;
  return {
    kind: 'apply',
    session: id,
    sequence: Number(first),
    acknowledged: Number(second),
    command: args[5] as Uint8Array,
  };
}
