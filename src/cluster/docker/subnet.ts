/** Allocates the subnets of Docker clusters from the range 10.219.16.0 to 10.219.255.0. */
import { BlockList, isIPv4 } from 'node:net';
import { Subnet } from '../netns/addresses.ts';

const RANGE = '10.219';
const FIRST_OCTET = 16;
const LAST_OCTET = 255;

/**
 * Returns the subnets that overlap none of the CIDRs in `taken`. `start` rotates the list, so that with random offsets
 * two clusters that start at once rarely pick the same subnet.
 */
export function freeSubnets(taken: readonly string[], start: number): Subnet[] {
  const count = LAST_OCTET - FIRST_OCTET + 1;
  const numbers = Array.from({ length: count }, (_, i) => FIRST_OCTET + ((start + i) % count));
  const blocks = new BlockList();
  const baseAddresses: string[] = [];
  for (const cidr of taken) {
    const [address = '', bits] = cidr.trim().split('/');
    if (!isIPv4(address)) continue;
    blocks.addSubnet(address, Number(bits));
    baseAddresses.push(address);
  }
  return numbers
    .map((number) => `${RANGE}.${number}`)
    .filter((prefix) => !blocks.check(`${prefix}.0`))
    .filter((prefix) => !baseAddresses.some((address) => address.startsWith(`${prefix}.`)))
    .map((prefix) => new Subnet(prefix));
}
