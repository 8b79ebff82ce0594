/** Maelstrom's `echo` checker. Every response must equal its request, and a missing response is also an error. */
import type { Value } from '../../base/operation.ts';
import { type Call, idOf, isOk, said } from '../calls.ts';
import { asList } from '../models/append-list.ts';
import { type Property, answering, anomalyOf, cannotJudge } from './property.ts';

export const echo: Property = {
  name: 'echo',
  demands: 'every response equals its request',
  wants: 'It requires completed echo operations.',

  judge({ all }) {
    const odd = all.find(({ invoke }) => invoke.f !== 'echo');
    if (odd !== undefined) return cannotJudge(`${said(odd)} is not an echo operation.`);
    const ended = all.filter(({ end }) => end !== undefined);
    const wrong = ended.filter((call) => !isEcho(call));
    const anomalies = wrong.map((call) =>
      isOk(call)
        ? anomalyOf('wrong-echo', `${said(call)} returned ${JSON.stringify(heard(call))}.`, [call])
        : anomalyOf('no-echo', `${said(call)} received no response${because(call)}.`, [call]),
    );
    const answered = ended.filter(isOk).length;
    return {
      observed: ended.length,
      keys: 1,
      anomalies,
      figures: { answered, wrong: wrong.length },
    };
  },

  verify({ first: { invoke, end } }) {
    const [asked, answer] = [invoke.value, end?.value].map((x) => JSON.stringify(x ?? null));
    const isSame = answer === asked || answer?.includes(`["echo",${asked}]`) === true;
    return end?.type === 'ok' && isSame ? 'the response equals the request' : undefined;
  },

  plants(calls) {
    const call = calls.all.find(isOk);
    return call === undefined ? [] : [answering(calls, call, { value: [call.invoke.value] })];
  },
};

function isEcho(call: Call): boolean {
  return isOk(call) && idOf(heard(call)) === idOf(call.invoke.value);
}

/** Extracts the echoed value. Maelstrom records the whole response message as a list of field pairs. */
function heard({ end }: Call): Value {
  const value = end?.value ?? null;
  const field = asList(value)?.find(
    (pair) => Array.isArray(pair) && pair.length === 2 && pair[0] === 'echo',
  );
  return field === undefined ? value : ((field as readonly Value[])[1] ?? null);
}

function because({ end }: Call): string {
  return end?.error === undefined ? '' : ` (${end.error})`;
}
