/** Relays a local port through real links, and records their steps. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { expect, onTestFinished } from 'vitest';
import { cases, TEST_SEED } from '../../../base/cases.case.ts';
import { random } from '../../../base/random.ts';
import { LOOPBACK, portOf } from '../../../cluster/ports.ts';
import { decode, mutate, splitRandomly, type Transcript } from '../wire/transcript.case.ts';
import { Link, type Step } from './link.ts';

export const SOCKET_OPTIONS = { host: LOOPBACK, noDelay: true, allowHalfOpen: true };

export interface TestRelay {
  readonly port: number;
  readonly links: Link[];
  /** Every step, in the order of the requests. */
  readonly steps: Step[];
  /** Describes the steps that have been answered since the last call. */
  takeLabels(): string[];
}

/** Listens on a free port until the test ends. */
export async function listen(server: Server): Promise<number> {
  await once(server.listen(0, LOOPBACK), 'listening');
  onTestFinished(() => void server.close());
  return portOf(server);
}

export async function openRelay(port: number): Promise<TestRelay> {
  const links: Link[] = [];
  const steps: Step[] = [];
  const labels: string[] = [];
  const transcripts: Transcript[] = [];
  const listener = {
    onRequest(step: Step) {
      steps.push(step);
      if (step.unanswered === 0) labels.push(describeStep(step));
    },
    onReply(step: Step) {
      if (step.isPushed) steps.push(step);
      labels.push(describeStep(step));
    },
    onClose: () => {},
  };
  const accept = (client: Socket): void => {
    const server = connect({ ...SOCKET_OPTIONS, port });
    const transcript: Transcript[number][] = [];
    transcripts.push(transcript);
    client.on('data', (chunk: Buffer) => transcript.push(['request', chunk]));
    server.on('data', (chunk: Buffer) => transcript.push(['reply', chunk]));
    links.push(new Link({ from: 'app', to: 'db' }, client, server, listener));
  };
  onTestFinished(() => {
    for (const link of links) link.break();
    for (const transcript of transcripts) fuzz(transcript);
  });
  return {
    port: await listen(createServer(SOCKET_OPTIONS, accept)),
    links,
    steps,
    takeLabels: () => labels.splice(0),
  };
}

function describeStep({ request, replies, isDurable, isPushed, link }: Step): string {
  const facts = [
    isPushed && 'pushed',
    request.kind,
    isDurable && 'durable',
    link.inTransaction && 'open',
    replies.at(-1)?.isEmpty && 'empty',
  ];
  const head = `${facts.filter(Boolean).join(' ')}: ${request.text}`;
  const texts = replies.map(({ text }) => text).filter(Boolean);
  return replies.length === 0 ? head : `${head} ⇒ ${texts.join('; ')}`;
}

/** The traffic of real clients is the best input for fuzzing. Only labels by size may depend on the chunks. */
function fuzz(transcript: Transcript): void {
  const source = random(TEST_SEED);
  const whole = decode(transcript);
  if (!whole.requests.some(({ text }) => /\d bytes?\)?$/.test(text)))
    for (let i = 0; i < cases(3); i++)
      expect(decode(splitRandomly(transcript, source))).toEqual(whole);
  for (let i = 0; i < cases(10); i++) decode(mutate(transcript, source));
}
