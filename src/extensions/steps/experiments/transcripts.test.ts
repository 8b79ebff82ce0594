/**
 * Replays the traffic of the applications in `examples/stacks`: the preparation of a key, two undisturbed calls, and the
 * observations. A line of a transcript starts with its time in milliseconds and its event. A message continues with its
 * connection, and then with the kind, text and shape of a request, or with the flags and text of a reply.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Link, Step } from '../relay/link.ts';
import { Simulation } from '../simulation.case.ts';
import { nameTrigger } from '../triggers/shape-census.ts';
import type { Request } from '../wire/decoder.ts';
import { learnLateWork } from './call-progress.ts';
import { CallTracker } from './call-tracker.ts';
import { type Call, createCall } from './call.ts';

type Line = readonly string[];

class Replay {
  readonly #simulation: Simulation;
  readonly #tracker: CallTracker;
  readonly #startMs: number;
  readonly #links = new Map<string, Link>();
  readonly #unanswered = new Map<Link, Step>();

  constructor(simulation: Simulation, key: number) {
    this.#simulation = simulation;
    this.#tracker = new CallTracker(key, simulation.tracer);
    this.#startMs = simulation.nowMs();
  }

  async run(transcript: string): Promise<Call[]> {
    const { tracer } = this.#simulation;
    const { key, calls } = this.#tracker;
    const text = transcript.trim().replaceAll('KEY', `key-${key}`);
    const lines = text.split('\n').map((line) => line.split(' | '));
    const prepared = lines.findIndex(([, event]) => event === 'prepared');
    await tracer.shapes.prepare(() => this.#play(lines.slice(0, prepared)).then(() => true));
    const detach = tracer.attach((message) => this.#tracker.claim(message));
    await this.#play(lines.slice(prepared + 1));
    detach();
    for (const { steps } of calls) tracer.shapes.addCall(steps);
    return calls;
  }

  async #play(lines: readonly Line[]): Promise<void> {
    for (const [time, event = '', subject = '', ...fields] of lines) {
      const nowMs = this.#startMs + Number(time);
      await this.#simulation.sleep(nowMs - this.#simulation.nowMs());
      if (event === 'call') this.#beginCall(Number(subject), nowMs);
      else if (event === 'return') this.#endCall(nowMs);
      else if (event === 'observe') this.#tracker.isObserving = true;
      else if (event === 'reply') this.#reply(this.#getLink(subject), fields);
      else this.#beginStep(event, this.#getLink(subject), fields);
    }
  }

  #beginCall(id: number, nowMs: number): void {
    const { calls } = this.#tracker;
    const letter = calls.length === 0 ? 'A' : 'B';
    for (const call of calls) call.isFinished = true;
    calls.push(createCall({ action: 'book', input: null }, id, letter, nowMs));
    this.#tracker.isObserving = false;
  }

  #endCall(nowMs: number): void {
    const call = this.#tracker.calls.at(-1) as Call;
    call.outcome = { type: 'ok', value: null };
    call.activeMs = call.resumedMs = nowMs;
  }

  #beginStep(event: string, link: Link, [kind, text = '', shape = text]: Line): void {
    const request = { kind: kind as Request['kind'], text, shape };
    const step = {
      link,
      request,
      requests: [request],
      replies: [],
      unanswered: event === 'request' ? 1 : 0,
      isDurable: event !== 'request',
      isPushed: event === 'push',
    };
    if (step.unanswered > 0) this.#unanswered.set(link, step);
    this.#simulation.tracer[step.isPushed ? 'onReply' : 'onRequest'](step, Buffer.from(text));
  }

  #reply(link: Link, [flags = '', text = '']: Line): void {
    const step = this.#unanswered.get(link) as Step;
    link.inTransaction = flags.includes('open');
    step.replies.push({ text, isEmpty: flags.includes('empty') });
    step.unanswered = 0;
    step.isDurable = flags.includes('durable');
    this.#simulation.tracer.onReply(step, Buffer.from(text));
  }

  #getLink(connection: string): Link {
    const [from = '', to] = connection.split(' ');
    return this.#links.getOrInsertComputed(connection, () => this.#simulation.createLink(from, to));
  }
}

function describeCall(call: Call): string[] {
  const { gapMs, lastPoint } = learnLateWork(call, undefined);
  const late =
    gapMs === 0 ? 'no late work' : `late work with gaps of ${gapMs} ms until ${lastPoint}`;
  return [...call.steps.map(({ point }) => point), late].map((line) => `${call.letter}: ${line}`);
}

test.each(['django', 'rails', 'php', 'sequelize', 'rabbitmq'])(
  'finds the points, the late work and the triggers of %s',
  async (stack) => {
    const transcript = readFileSync(new URL(`transcripts/${stack}.txt`, import.meta.url), 'utf8');
    const simulation = new Simulation();
    const replay = (key: number): Promise<Call[]> =>
      simulation.run(new Replay(simulation, key).run(transcript));
    const calls = await replay(1);
    // A request gets a trigger only once it has recurred.
    for (const key of [2, 3]) await replay(key);
    const triggers = simulation.tracer.shapes
      .listCandidates()
      .map(({ trigger }) => nameTrigger(trigger));
    const decisions = [...calls.flatMap(describeCall), ...triggers, ''].join('\n');
    await expect(decisions).toMatchFileSnapshot(`transcripts/${stack}.expected.txt`);
  },
);
