#!/usr/bin/env node
/**
 * A node for `-w broadcast` and `-w g-set`. Injectable bug: `no-retry` does not resend messages lost in a partition.
 */
import { serve, sendToPeers } from './node.ts';

const elements = new Set<unknown>();
/** The field of a read response that holds the elements. Its name differs between the two workloads. */
let field = 'value';

/** Stores an element received from a client and sends it to the other nodes. */
function add(element: unknown): object {
  elements.add(element);
  sendToPeers({ type: 'learn', element });
  return {};
}

serve({
  topology() {
    field = 'messages';
    return {};
  },
  broadcast: ({ message }) => add(message),
  add: ({ element }) => add(element),
  learn({ element }) {
    elements.add(element);
    return {};
  },
  read: () => ({ [field]: [...elements] }),
});
