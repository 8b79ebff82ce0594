/** Replays the bytes of a connection into a `Wire`, as they were sent or with random changes. */
import type { Random } from '../../../base/random.ts';
import type { Reply, Request } from './decoder.ts';
import { Wire } from './wire.ts';

export type Transcript = readonly (readonly [side: 'request' | 'reply', bytes: Buffer])[];

export interface Labels {
  readonly requests: Request[];
  readonly replies: Reply[];
  readonly pushes: Request[];
  readonly isEncrypted: boolean;
}

export function decode(transcript: Transcript): Labels {
  const wire = new Wire();
  const requests: Request[] = [];
  const replies: Reply[] = [];
  const pushes: Request[] = [];
  for (const [side, bytes] of transcript) {
    if (side === 'request') requests.push(...wire.request(bytes));
    else
      for (const message of wire.reply(bytes)) {
        if ('pushed' in message) pushes.push(message.pushed);
        else replies.push(message);
      }
    if (replies.length > requests.length) throw new Error('a reply has no request');
  }
  return { requests, replies, pushes, isEncrypted: wire.isEncrypted };
}

/** Returns the same streams in other chunks. */
export function splitRandomly(transcript: Transcript, source: Random): Transcript {
  const scale = source.pick([1, 3, 20, 500]);
  return transcript.flatMap(([side, bytes]) => {
    const maxBytes = Math.max(scale, bytes.length >> 9);
    const chunks: Transcript[number][] = [];
    for (let at = 0; at < bytes.length;)
      chunks.push([side, bytes.subarray(at, (at += source.between(1, maxBytes)))]);
    return chunks;
  });
}

export function drawBytes(source: Random, length: number): Buffer {
  return Buffer.from(Array.from({ length }, () => source.below(256)));
}

/** Overwrites, truncates, repeats or replaces a few of the chunks. */
export function mutate(transcript: Transcript, source: Random): Transcript {
  return transcript.map(([side, original]) => {
    if (!source.chance(2, transcript.length)) return [side, original];
    const bytes = Buffer.from(original);
    const at = source.below(bytes.length);
    const mutations = [
      () => bytes.fill(source.below(256), at, at + 1),
      () => bytes.fill(source.pick([0, 0x39, 0x7f, 0xff]), at, Math.min(bytes.length, at + 4)),
      () => bytes.subarray(0, at + 1),
      () => Buffer.concat([bytes, bytes.subarray(at)]),
      () => drawBytes(source, source.between(1, 60)),
    ];
    return [side, source.pick(mutations)()];
  });
}
