import { expect, test } from 'vitest';
import { loadProtocol, PROTOCOL_NAMES, protocolWithBug } from './protocols.ts';

test('each bug name and number identifies exactly one bug of one protocol', () => {
  for (const name of PROTOCOL_NAMES) {
    const protocol = loadProtocol(name);
    for (const bug of protocol?.bugs ?? [])
      for (const nameOrNumber of [bug.name, bug.id, bug.id.toLowerCase()])
        expect(protocolWithBug(nameOrNumber)?.name, nameOrNumber).toBe(name);
  }
});
