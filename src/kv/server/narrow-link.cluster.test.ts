import { expect, test } from 'vitest';
import { writeOverNarrowLinks } from './narrow-link.case.ts';

test('Hermes sends each value about once over a link whose queue outlasts the retransmission timeout', async () => {
  const { responses, amplification } = await writeOverNarrowLinks({
    protocol: 'hermes',
    clients: 100,
    writesPerClient: 5,
    valueBytes: 16_000,
    timeoutMs: 10_000,
  });
  expect(responses['-UNKNOWN']).toBeUndefined();
  expect(amplification).toBeLessThan(1.5);
}, 90_000);
