/**
 * Pairs receives with sends in traces of real replicas. Frames carry no numbers (the proxy has to be able to lose and
 * repeat them), so a receive belongs to the latest equal send. A message counts as lost if a later one on its link has
 * arrived, and it does not arrive within the time for which links hold messages back.
 */
import type { MessageEvent, TraceEvent } from '../../base/trace-event.ts';
import { within } from '../../base/within.ts';

/** Longest time for which a proxy holds back a frame, or a link its bytes, µs. */
const HELD_US = 3_000_000;

type Send = Extract<MessageEvent, { type: 'send' }>;

interface Pending {
  readonly send: Send;
  arrived: boolean;
  /** True: a message that was sent later has arrived. */
  passed: boolean;
}

/** Takes events in the order of time, and returns them with the ids of receives filled in and with drops added. */
export class Pairing {
  readonly #links = new Map<string, Pending[]>();

  take(event: TraceEvent): TraceEvent[] {
    if (event.type === 'send') {
      const link = this.#link(event.node, event.to);
      link.push({ send: event, arrived: false, passed: false });
      return [...this.#lost(link, event.at), event];
    }
    if (event.type !== 'receive') return [event];
    const link = this.#link(event.from, event.node);
    const at = this.#find(link, event);
    const found = link[at];
    if (found === undefined) return [event];
    found.arrived = true;
    // If one was passed, so were all before it.
    for (let i = at - 1; i >= 0 && link[i]?.passed === false; i--)
      (link[i] as Pending).passed = true;
    return [...this.#lost(link, event.at), { ...event, id: found.send.id }];
  }

  /** The latest equal message that has not arrived; if all have, it was repeated: the latest equal one. */
  #find(link: readonly Pending[], event: MessageEvent): number {
    const waiting = link.findLastIndex((p) => !p.arrived && isEqual(p.send, event));
    return waiting >= 0 ? waiting : link.findLastIndex((p) => isEqual(p.send, event));
  }

  #link(from: string, to: string): Pending[] {
    return within(this.#links, `${from}>${to}`, () => []);
  }

  /** Removes old sends, and returns drops for those that never arrived although later ones did. */
  #lost(link: Pending[], at: number): TraceEvent[] {
    const young = link.findIndex(({ send }) => send.at > at - HELD_US);
    const old = link.splice(0, young < 0 ? link.length : young);
    return old
      .filter(({ arrived, passed }) => passed && !arrived)
      .map(({ send }) => ({ ...send, at, type: 'drop' }));
  }
}

function isEqual(a: MessageEvent, b: MessageEvent): boolean {
  return a.kind === b.kind && a.key === b.key && a.ts === b.ts && a.text === b.text;
}
