import { OPTIONS } from '../../runner/options/option-table.ts';
import { toFlags } from '../option-flags.ts';

const { compose, address, ca, cert, key, profiles, setup, allowOutbound } = OPTIONS;

/** `hermes cluster up` has a default runtime, and two more flags that apply only to nodes that hermes starts. */
function withOwnConflicts<T extends { readonly exclusive: readonly string[] }>(option: T): T {
  const kept = option.exclusive.filter((flag) => flag !== 'runtime');
  return { ...option, exclusive: [...kept, 'bug', 'trace'] };
}

/** The flags of `hermes cluster up` for a Compose project and a URL. */
export const YOUR_CLUSTER_FLAGS = toFlags({
  compose: withOwnConflicts(compose),
  address: withOwnConflicts(address),
  ca,
  cert,
  key,
  profiles,
  setup,
  allowOutbound,
});
