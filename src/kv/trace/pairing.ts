/**
 * Pairs receives with sends in the traces of real replicas. Frames carry no sequence numbers, because the proxy must be
 * able to drop and duplicate them, so a receive is matched to the latest equal send. A message counts as lost if a
 * later one on its link has arrived and it does not arrive within the maximum link delay.
 */
import type { MessageEvent, TraceEvent } from '../../base/trace-event.ts';

/** The maximum time in µs for which a proxy or a link delays a frame. */
const MAX_DELAY_US = 3_000_000;

type Send = Extract<MessageEvent, { type: 'send' }>;

interface PendingSend {
  readonly send: Send;
  arrived: boolean;
  /** Whether a message that was sent later has arrived. */
  overtaken: boolean;
}

/** Takes events in time order, and returns them with the ids of receives filled in and with drop events added. */
export class Pairing {
  readonly #links = new Map<string, PendingSend[]>();

  take(event: TraceEvent): TraceEvent[] {
    if (event.type === 'send') {
      const link = this.#link(event.node, event.to);
      link.push({ send: event, arrived: false, overtaken: false });
      return [...this.#expire(link, event.at), event];
    }
    if (event.type !== 'receive') return [event];
    const link = this.#link(event.from, event.node);
    const sendIndex = this.#find(link, event);
    const matchingSend = link[sendIndex];
    if (matchingSend === undefined) return [event];
    matchingSend.arrived = true;
    // Mark the earlier sends on this link as overtaken, stopping at the first that already is, because all before it
    // are too.
    for (let i = sendIndex - 1; i >= 0 && link[i]?.overtaken === false; i--)
      (link[i] as PendingSend).overtaken = true;
    return [...this.#expire(link, event.at), { ...event, id: matchingSend.send.id }];
  }

  /** Finds the latest equal send that has not arrived. If all have, this is a duplicate of the latest one. */
  #find(link: readonly PendingSend[], event: MessageEvent): number {
    const pendingIndex = link.findLastIndex((p) => !p.arrived && isEqual(p.send, event));
    return pendingIndex >= 0 ? pendingIndex : link.findLastIndex((p) => isEqual(p.send, event));
  }

  #link(from: string, to: string): PendingSend[] {
    return this.#links.getOrInsertComputed(`${from}>${to}`, () => []);
  }

  /** Removes old sends, and returns drops for those that never arrived although later ones did. */
  #expire(link: PendingSend[], at: number): TraceEvent[] {
    const firstRecent = link.findIndex(({ send }) => send.at > at - MAX_DELAY_US);
    const expiredSends = link.splice(0, firstRecent < 0 ? link.length : firstRecent);
    return expiredSends
      .filter(({ arrived, overtaken }) => overtaken && !arrived)
      .map(({ send }) => ({ ...send, at, type: 'drop' }));
  }
}

function isEqual(a: MessageEvent, b: MessageEvent): boolean {
  return a.kind === b.kind && a.key === b.key && a.ts === b.ts && a.text === b.text;
}
