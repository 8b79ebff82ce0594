/**
 * A server lends Hermes its inputs and borrows its effects, whereas the simulator and the explorer use plain objects. Both
 * must behave identically, although every borrowed buffer and object is overwritten as soon as that is allowed.
 */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { Reader, Writer } from '../../base/bytes.ts';
import { cases } from '../../base/cases.case.ts';
import { latin1Bytes } from '../../base/encodings.ts';
import type { Command } from '../../base/operation.ts';
import { encodeRequest } from '../../cluster/wire/resp.ts';
import { retainResult } from '../codec/borrowed-command.ts';
import type { Effects, Input } from '../protocols/machine.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { FastPathReader, ReusableCommand } from '../resp/resp-fast-path.ts';
import { SCRIPTED, SCRIPTED_OPTIONS, hermesScenario } from './hermes.case.ts';
import { simulate } from './simulate.case.ts';

type Step = Protocol['machine']['step'];
type Sink = Effects<unknown, unknown>;

const { machine, messages, inPlace } = SCRIPTED;
const lent = { messages: 0, commands: 0 };

/** Returns a step function that treats the state machine as a server does. */
function lendingStep(): Step {
  const message: unknown = inPlace!.createMessage();
  const frame = new Writer();
  const requests = new Map<number, Uint8Array>();

  function lendMessage(plain: unknown): unknown {
    frame.reset();
    const kind = messages.encode(plain, frame);
    if (!inPlace!.decode(message, kind, frame.dataView, 0, frame.length)) return plain;
    lent.messages++;
    return message;
  }

  function lendCommand(id: number, plain: Command): Command {
    if (plain.f !== 'get' && plain.f !== 'set') return plain;
    const value = plain.f === 'set' ? [plain.value] : [];
    const bytes = encodeRequest([plain.f, latin1Bytes(plain.key), ...value]);
    const reusable = new ReusableCommand();
    expect(new FastPathReader().read(bytes, 0, reusable)).toBe(bytes.length);
    requests.set(id, bytes);
    lent.commands++;
    return reusable.command as Command;
  }

  function lend(input: Input<unknown, unknown>): Input<unknown, unknown> {
    if (input.kind === 'message') return { ...input, message: lendMessage(input.message) };
    if (input.kind === 'request')
      return { ...input, command: lendCommand(input.id, input.command) };
    return input;
  }

  function borrowingSink(out: Sink): Sink {
    const reply: Sink['reply'] = (id, result, after) => {
      out.reply(id, result, after);
      requests.get(id)?.fill(0xff);
    };
    return {
      send: out.send.bind(out),
      append: out.append.bind(out),
      checkpoint: out.checkpoint.bind(out),
      reborn: out.reborn.bind(out),
      setTimer: out.setTimer.bind(out),
      cancelTimer: out.cancelTimer.bind(out),
      event: out.event.bind(out),
      reply,
      replyBorrowed: (id, value) => reply(id, retainResult(value), 0),
      sendBorrowed(to, borrowed) {
        const w = new Writer();
        const copy: unknown = messages.decode(messages.encode(borrowed, w), new Reader(w.view()));
        for (const id of to) out.send(id, copy, 0);
      },
    };
  }

  return (s, input, nowUs, out) => {
    machine.step(s, lend(input), nowUs, borrowingSink(out));
    frame.buffer.fill(0xff);
  };
}

/** Runs a scenario, and returns its history and a hash of the state after every step. */
function run(seed: number, step: Step): unknown {
  const states = createHash('sha256');
  const hashingStep: Step = (s, ...rest) => {
    step(s, ...rest);
    states.update(machine.save(s));
  };
  const scenario = hermesScenario(seed, { nodes: [1, 2, 3, 5], views: seed % 3 === 0 });
  const protocol = { ...SCRIPTED, machine: { ...machine, step: hashingStep } };
  const { world, failure } = simulate(protocol, scenario, SCRIPTED_OPTIONS);
  expect(failure, `seed ${seed}`).toBeUndefined();
  return { seed, history: JSON.stringify(world.ledger.events), states: states.digest('hex') };
}

test('borrowed inputs and effects lead to the same states and histories as plain ones', () => {
  for (let seed = 1; seed <= cases(40); seed++)
    expect(run(seed, lendingStep())).toEqual(run(seed, (...args) => machine.step(...args)));
  expect(Math.min(lent.messages, lent.commands)).toBeGreaterThan(10 * cases(40));
});
