/** Which shapes of the fault `link` work, by what the kernel can do and whether the link proxy is in between. */
import type { Capabilities } from '../../target.ts';

/** What the kernel can do to packets, as it was tried: true, or why not. */
export interface LinkMeans {
  /** Reorders, corrupts, delays, repeats packets. */
  readonly netem: true | string;
  /** Limits the rate of single links. */
  readonly rate: true | string;
  /** Repeats packets by a rule. */
  readonly copies: true | string;
}

type LinkCapabilities = Pick<Capabilities, 'link'> & Partial<Capabilities>;

/**
 * `proxied`: true if the link proxy is in between, or why not. It can delay frames and limit their rate where the
 * kernel cannot do it to packets. All other shapes need the kernel.
 */
export function linkCapabilities(means: LinkMeans, proxied: true | string): LinkCapabilities {
  const { netem, rate, copies } = means;
  const either = (kernel: true | string): true | string =>
    kernel === true || proxied === true ? true : `${kernel}, and ${proxied}`;
  // If the kernel only lacks netem, the reason also says that the link proxy does the delays.
  const instead = netem !== true && rate === true && proxied === true;
  const packet = instead ? `${netem}; delays go through the link proxy` : netem;
  const shapes = {
    'link:delay': either(netem),
    'link:rate': either(rate),
    'link:reorder': packet,
    'link:duplicate': copies === true ? true : packet,
    'link:corrupt': packet,
  };
  const lacking = Object.entries(shapes).filter(([, able]) => able !== true);
  const link = lacking.length < Object.keys(shapes).length ? true : shapes['link:delay'];
  return { link, ...(Object.fromEntries(lacking) as Partial<Capabilities>) };
}
