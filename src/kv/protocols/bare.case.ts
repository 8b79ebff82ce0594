/** Default properties for a protocol that is defined for a single test. */
import { LINEARIZABLE } from '../../base/mode.ts';
import type { Protocol } from './protocol.ts';

export const BARE = {
  revision: 1,
  about: 'for a test',
  timing: {},
  options: {},
  operations: ['read', 'write', 'cas', 'add', 'getset', 'append', 'delete'],
  modes: [LINEARIZABLE],
  survives: { data: 'memory', clocks: 'free' },
  converges: false,
  hasLeader: false,
  bugs: [],
  script: { lines: () => new Map<string, string>(), quietTimers: [], quietMessages: [] },
} satisfies Partial<Protocol>;
