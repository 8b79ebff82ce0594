#!/usr/bin/env node
/**
 * A node for `-w lin-kv` that forwards requests to the lin-kv service. Injectable bug: `own-reads` serves reads from
 * the node's own last write, which may be stale.
 */
import { linKv, bug, serve } from './node.ts';

const written = new Map<unknown, unknown>();

serve({
  async read({ key }) {
    if (bug === 'own-reads' && written.has(key)) return { value: written.get(key) };
    return { value: (await linKv({ type: 'read', key }))['value'] };
  },
  async write({ key, value }) {
    await linKv({ type: 'write', key, value });
    written.set(key, value);
    return {};
  },
  async cas({ key, from, to }) {
    await linKv({ type: 'cas', key, from, to });
    return {};
  },
});
