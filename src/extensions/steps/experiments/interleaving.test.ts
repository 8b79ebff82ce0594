import { expect, test } from 'vitest';
import { SharedSession } from '../../test-file/shared-session.ts';
import type { AttributedStep, Call } from './call.ts';
import { findInterleaving } from './interleaving.ts';

/** The step with `!` is held. A statement that names `worker` is sent by one. */
function toSteps(statements: string): AttributedStep[] {
  const [api, worker] = ['api1', 'worker'].map((from) => ({ route: { from, to: 'db' } }));
  return statements.split('; ').map((text) => {
    const shape = text.replace('!', '');
    const kind = shape.startsWith('SELECT') ? 'read' : 'write';
    const request = { kind, shape, text };
    const link = shape.includes('worker') ? worker : api;
    const step = { link, request, requests: [request], replies: [{}], isDurable: kind === 'write' };
    return { step, isLate: false, isPolled: link === worker } as unknown as AttributedStep;
  });
}

test.each([
  ['SELECT FROM carts; UPDATE carts!', 'SELECT FROM carts', true],
  ['UPDATE carts!; UPDATE django_session', 'SELECT FROM django_session; UPDATE carts', true],
  ['SET sess:lock; UPDATE carts!; DEL sess:lock', 'SET sess:lock; SET sess:lock', false],
  ['SET sess:lock!; UPDATE carts; DEL sess:lock', 'SET sess:lock; UPDATE carts', false],
  ['INCR rate!; UPDATE carts', 'INCR rate; UPDATE carts', false],
  ['INCR rate; SELECT FROM config; UPDATE carts!', 'INCR rate; SELECT FROM config', false],
  ['SELECT FROM carts; UPDATE carts; UPDATE audit!', 'UPDATE carts; UPDATE audit', false],
  ['UPDATE carts!', 'UPDATE carts SET worker', false],
  ['UPDATE jobs; UPDATE jobs SET worker!', 'UPDATE jobs SET worker', false],
])('%s, overlapped by %s, has interleaved: %s', (first, second, expected) => {
  const steps = toSteps(first);
  const { step: held } = steps.find(({ step }) => step.request.text.endsWith('!'))!;
  const { interleaved } = findInterleaving({ steps } as Call, held, toSteps(second));
  expect(interleaved.length > 0).toBe(expected);
});

test('a shared cookie weakens a pass until every action has interleaved on all its data', () => {
  const session = new SharedSession();
  session.take(1, 'sid=1');
  session.takeRace('buy', { data: ['carts', 'stock'], interleaved: ['carts'] });
  session.takeRace('view', { data: ['stock'], interleaved: ['stock'] });
  expect(session.listRequirements()).toHaveLength(1);
  session.takeRace('buy', { data: ['carts', 'stock'], interleaved: ['stock'] });
  expect(session.listRequirements()).toEqual([]);
});
