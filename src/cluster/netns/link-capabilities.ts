/**
 * Determines which shapes of the `link` fault are supported, given the kernel's features and whether the link proxy is
 * in use.
 */
import type { Capabilities } from '../system.ts';
import type { PacketSupport } from './probe.ts';

type LinkFeatures = Pick<PacketSupport, 'netem' | 'rate' | 'copies'>;
type LinkCapabilities = Pick<Capabilities, 'link'> & Partial<Capabilities>;

/**
 * Returns which shapes of the `link` fault are supported. `proxied` is true if the link proxy is in use, or else the
 * reason why not. The proxy can delay and rate-limit frames when the kernel cannot. All other shapes need the kernel.
 */
export function linkCapabilities(features: LinkFeatures, proxied: true | string): LinkCapabilities {
  const { netem, rate, copies } = features;
  const kernelOrProxy = (kernel: true | string): true | string =>
    kernel === true || proxied === true ? true : `${kernel}, and ${proxied}`;
  // If only netem is missing, the reason also mentions that the link proxy handles delays.
  const proxyDelays = netem !== true && rate === true && proxied === true;
  const netemSupport = proxyDelays ? `${netem}; delays go through the link proxy` : netem;
  const shapes = {
    'link:delay': kernelOrProxy(netem),
    'link:rate': kernelOrProxy(rate),
    'link:reorder': netemSupport,
    'link:duplicate': copies === true ? true : netemSupport,
    'link:corrupt': netemSupport,
  };
  const unsupported = Object.entries(shapes).filter(([, support]) => support !== true);
  const link = unsupported.length < Object.keys(shapes).length ? true : shapes['link:delay'];
  return { link, ...(Object.fromEntries(unsupported) as Partial<Capabilities>) };
}
