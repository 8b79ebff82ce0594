/** Creates a cluster's network. It is internal, so the engine routes no traffic into or out of it. */
import { randomBytes, randomInt } from 'node:crypto';
import { UserError } from '../../base/user-error.ts';
import { Subnet } from '../netns/addresses.ts';
import { type Engine, getStderr } from './engine.ts';
import { toEngineError } from './engine-errors.ts';
import { LABEL, labelFlags } from './labels.ts';
import { freeSubnets } from './subnet.ts';

export interface Network {
  readonly id: string;
  readonly name: string;
  readonly subnet: Subnet;
}

/** The number of attempts to create the network, since other clusters may take a subnet or name first. */
const MAX_ATTEMPTS = 8;

export interface NetworkOptions {
  /** An address in the preferred subnet. */
  readonly near?: string | undefined;
  /** Whether the bridge has no address, which keeps out all users of the engine's host. Clients then need the tunnel. */
  readonly isPrivate?: boolean | undefined;
}

/** Finds a free name and subnet. It tries the preferred or a random subnet first, and lists those in use only if that one overlaps. */
export async function createNetwork(
  engine: Engine,
  labels: Readonly<Record<string, string>>,
  { near, isPrivate }: NetworkOptions = {},
): Promise<Network> {
  let name = `hermes-${labels[LABEL.cluster]}`;
  let [subnet] = freeSubnets([], randomInt(1 << 16));
  if (near !== undefined) subnet = new Subnet(near.replace(/\.\d+$/, ''));
  for (let attempt = 0; attempt < MAX_ATTEMPTS && subnet !== undefined; attempt++) {
    const flags = ['--internal', '--subnet', subnet.cidr, '--gateway', subnet.gateway];
    if (isPrivate) flags.push('--opt', 'com.docker.network.bridge.inhibit_ipv4=true');
    try {
      const id = await engine.call(['network', 'create', ...flags, ...labelFlags(labels), name]);
      return { id: id.trim(), name, subnet };
    } catch (error) {
      const stderr = getStderr(error);
      if (/already exists/i.test(stderr)) name = `${name}-${randomBytes(2).toString('hex')}`;
      else if (/overlap/i.test(stderr))
        [subnet] = freeSubnets(await subnetsInUse(engine), randomInt(1 << 16));
      else throw toEngineError('create a network', stderr, error as Error);
    }
  }
  throw new UserError(
    'the Docker engine has no free /24 subnet between 10.219.16.0 and 10.219.255.0.',
    'Remove unused networks with: docker network prune.',
  );
}

/** Returns the CIDRs of all of the engine's networks. */
async function subnetsInUse(engine: Engine): Promise<string[]> {
  const ids = await engine.step('list its networks', ['network', 'ls', '--quiet']);
  const format = '{{range .IPAM.Config}}{{.Subnet}} {{end}}';
  const args = ['network', 'inspect', '--format', format, ...ids.trim().split(/\s+/)];
  // `docker network inspect` fails if a network was removed after it was listed. The caller then tries another random
  // subnet.
  const output = await engine.call(args).catch(() => '');
  return output.split(/\s+/).filter((cidr) => cidr !== '');
}
