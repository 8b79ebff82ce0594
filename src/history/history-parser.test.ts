import { expect, test } from 'vitest';
import { HistoryParser } from './history-parser.ts';

test.each([0, 1e-9, 0.1, 0.9, 1, Infinity])(
  'reserving for a fraction of %d does not change the events',
  (fraction) => {
    const parser = new HistoryParser({ name: 'h.jsonl' });
    const processes = Array.from({ length: 20 }, (_, process) => process);
    for (const process of processes) {
      parser.line(JSON.stringify({ process, type: 'invoke', f: 'read' }));
      parser.reserve(fraction);
    }
    expect([...parser.finish('').history.events]).toMatchObject(
      processes.map((process) => ({ process })),
    );
  },
);
