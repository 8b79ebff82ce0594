import { expect, test } from 'vitest';
import { random } from '../../base/random.ts';
import { UserError } from '../../base/user-error.ts';
import { guardNemesis } from './guard-nemesis.ts';
import type { Fault } from '../../nemesis/fault.ts';
import type { FaultSpec } from '../../nemesis/custom-schedule.ts';

const KILL = { kind: 'kill', atNs: 1e9, forNs: 2e9, nodes: ['n1'] };

function convert(members: object): Fault | undefined {
  const nemesis = {
    name: 'mine',
    schedule: () => [{ ...KILL, ...members } as unknown as FaultSpec],
  };
  const options = { durationNs: 9e9, intervalNs: undefined };
  return guardNemesis(nemesis, 'mine.ts').schedule(random(1), ['n1', 'n2'], options)[0];
}

function explain(members: object): string {
  try {
    return `accepted as ${JSON.stringify(convert(members))}`;
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return `${error.message} ${error.hint}`;
  }
}

test('a failed fsync marks its pages clean, unless they are to stay dirty', () => {
  const complete = (params: object) => convert({ kind: 'disk', shape: 'eio', params })?.params;
  expect(complete({ onSync: 1 })).toEqual({ onSync: 1, staysDirty: 0 });
  expect(complete({ onSync: 1, staysDirty: 1 })).toEqual({ onSync: 1, staysDirty: 1 });
  expect(complete({})).toEqual({});
});

test('the members of a custom fault become its timing', () => {
  const atStep = { step: 'sync of log', inRecovery: true };
  expect(convert({ atStep, waitNs: 5e9, sequence: 3, maintenance: 'checkpoint' })).toMatchObject({
    ...KILL,
    due: { type: 'after', sequence: 3 },
    waits: [{ type: 'disk-operation', at: atStep, timeoutNs: 5e9 }],
    end: { type: 'duration' },
    during: [{ type: 'maintenance', name: 'checkpoint' }],
  });
  expect(convert({ after: 'write', sequence: null })).toMatchObject({
    due: { type: 'time' },
    waits: [{ type: 'operation', name: 'write', timeoutNs: KILL.forNs }],
  });
});

test.each([
  [{ aftr: 'write' }, 'unknown member of the fault "aftr". Did you mean after?'],
  [{ handover: true }, 'unknown member of the fault "handover".'],
  [{ due: { type: 'time' } }, 'unknown member of the fault "due".'],
  [{ sequence: 'x' }, '"sequence" of the fault must be a number.'],
  [{ atStep: { inRecover: true } }, 'Did you mean inRecovery?'],
  [{ atStep: { step: 1 } }, '"step" of the atStep must be a string.'],
  [{ kind: 'kil' }, 'Did you mean kill?'],
  [{ after: 'write', atStep: {} }, 'cannot have both "after" and "atStep"'],
  [{ preemptsAfterNs: 1 }, '"preemptsAfterNs" requires a "sequence"'],
  [{ atStep: { inRecovery: true } }, '"inRecovery" requires a "sequence"'],
  [{ atStep: {}, nodes: 'leader' }, '"atStep" requires the name of the node'],
])('a fault with %j is rejected', (members, text) => {
  expect(explain(members)).toContain(text);
});
