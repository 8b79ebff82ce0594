import { expect, test } from 'vitest';
import { writeOverNarrowLinks } from './narrow-link.case.ts';

/** How often each protocol sends a value without any retransmission. EPaxos repeats it in the commit. */
const COPIES = {
  hermes: 1,
  craq: 1,
  abd: 1,
  raft: 1,
  paxos: 1,
  zab: 1,
  epaxos: 2,
  gryff: 1,
  wpaxos: 1,
};

test.each(Object.entries(COPIES))(
  '%s does not fill narrow links with retransmissions',
  async (protocol, copies) => {
    const { responses, amplification } = await writeOverNarrowLinks({
      protocol,
      clients: 50,
      writesPerClient: 10,
      valueBytes: 16_000,
      timeoutMs: 10_000,
    });
    expect(responses['-UNKNOWN']).toBeUndefined();
    expect(amplification).toBeLessThan(2 * copies);
  },
  120_000,
);

test.each(['hermes', 'craq', 'abd'])(
  '%s admits only as many large writes as narrow links carry within the timeout',
  async (protocol) => {
    // Together, these writes would occupy a link for 8 s.
    const { responses } = await writeOverNarrowLinks({
      protocol,
      clients: 100,
      writesPerClient: 1,
      valueBytes: 200_000,
      timeoutMs: 3000,
    });
    expect(Object.keys(responses).toSorted()).toEqual(['-OVERLOAD', 'OK']);
  },
  120_000,
);
