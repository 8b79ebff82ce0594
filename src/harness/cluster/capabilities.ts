/** Which faults a runtime can do to a target, judged by what was tried. */
import { recordOf } from '../../base/record-of.ts';
import type { Need } from '../nemesis/kind.ts';
import { FAULT_KINDS, KINDS } from '../nemesis/kinds.ts';
import type { Capabilities, RuntimeOptions, Target } from '../target.ts';
import { linkCapabilities } from './netns/link-capabilities.ts';
import type { NetnsProbe } from './netns/probe.ts';
import { linksOf } from './open-cluster.ts';

/** What it takes for faults on packets. */
export const PACKET_MEANS = ['loss', 'disconnect', 'netem', 'rate', 'copies'] as const;

/** Which of it works, as it was tried: true, or why not. */
export type Packets = Readonly<Record<(typeof PACKET_MEANS)[number], true | string>>;

/** Why packets cannot be struck where nodes have no network of their own. */
const NO_PACKETS: Omit<Packets, 'disconnect'> = {
  loss: 'TCP over loopback has no packets to lose; --runtime netns has',
  netem: 'TCP over loopback has no packets of one link alone; --runtime netns has',
  rate: 'loopback is one link for all',
  copies: 'loopback is one link for all',
};

/** The results for packets of a probe of namespaces. */
export function packetsOf({ abilities }: NetnsProbe): Packets {
  return recordOf(PACKET_MEANS, (means) => {
    const found = abilities[means];
    return found === true || found.why;
  });
}

/**
 * Every kind of fault: true, or why not. `packets`: which faults on packets work; undefined: nodes have no network of
 * their own. `none`: why they have none, if they run on other machines.
 */
export function able(
  target: Target,
  links: RuntimeOptions['links'],
  packets: Packets | undefined,
  none?: string,
): Capabilities {
  const proxied: true | string =
    linksOf(target, links) === 'proxy' ||
    (target.ports === undefined
      ? 'the links run without the link proxy (--links direct)'
      : `the nodes of ${target.name} talk to each other directly${packets === undefined ? '; --runtime netns can cut them off' : ''}`);
  const program: true | string =
    target.program !== undefined || 'the programs were not started from here';
  const faultPoints: true | string =
    target.faults !== undefined || `the program of ${target.name} has no fault points`;
  const without = none === undefined ? NO_PACKETS : recordOf(PACKET_MEANS, () => none);
  const { link, ...linkShapes } = linkCapabilities(packets ?? without, proxied);
  const means: Readonly<Record<Need, true | string>> = {
    program,
    cut: packets === undefined ? proxied : true,
    reset: packets?.disconnect === true ? true : proxied,
    loss: (packets ?? without).loss,
    link,
    messages:
      target.frames === undefined
        ? `${target.name} does not say what its messages look like`
        : proxied,
    faultPoints,
    members:
      target.members !== undefined || `the members of ${target.name} are fixed from the start`,
  };
  const kinds = recordOf(FAULT_KINDS, (kind) => target.unable?.[kind] ?? means[KINDS[kind].needs]);
  return {
    ...kinds,
    ...(kinds.kill !== true && { 'partition:restart': kinds.kill }),
    ...linkShapes,
    ...(target.leader === undefined && { 'partition:leader': `no node of ${target.name} leads` }),
  };
}
