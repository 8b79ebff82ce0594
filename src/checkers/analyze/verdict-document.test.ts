import { expect, test } from 'vitest';
import { cases } from '../../base/cases.case.ts';
import { random } from '../../base/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { evidenceOf } from './verdict-document.ts';

test('the evidence consists of the cited invocations and their completions, whatever the order of the indices', () => {
  for (let i = 0; i < cases(300); i++) {
    const r = random(`evidence/${i}`);
    const ascending = Array.from({ length: 30 }, (_, at) => 2 * at);
    const open = new Map<number, number>();
    const invokedAt = new Map<HistoryEvent, number>();
    const events = (r.chance(1, 4) ? r.shuffle(ascending) : ascending).map((index) => {
      const process = r.below(4);
      const type = open.has(process) ? 'ok' : 'invoke';
      const event: HistoryEvent = { index, process, type, f: 'read', value: null, time: 0 };
      invokedAt.set(event, open.get(process) ?? index);
      if (!open.delete(process)) open.set(process, index);
      return event;
    });
    const operations = Array.from({ length: r.below(6) }, () => 2 * r.below(32));
    expect(evidenceOf([{ type: 'lost', why: '', operations }], events), `seed ${i}`).toEqual(
      events.filter((event) => operations.includes(invokedAt.get(event) as number)),
    );
  }
});
