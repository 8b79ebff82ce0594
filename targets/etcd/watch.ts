/** An etcd watch on all keys of a run. One stream serves consecutive `watch` operations. */
import type { IncomingMessage } from 'node:http';
import { Definite, Unavailable, type Value } from '../../src/cluster/target-api.ts';
import { type Gateway, runRange } from './client.ts';
import { decodeValue } from '../shared/decode-value.ts';

/** How long a watch operation waits for the first change, and then for further changes. */
const FIRST_CHANGE_TIMEOUT_MS = 500;
const NEXT_CHANGE_TIMEOUT_MS = 50;

interface WatchResponse {
  /** The error that the gateway sends in place of `result` when the gRPC stream fails. */
  readonly error?: { readonly message?: string };
  readonly result?: {
    readonly header?: { readonly revision: string };
    readonly created?: boolean;
    readonly canceled?: boolean;
    readonly cancel_reason?: string;
    /** The oldest available revision, if the requested one has been compacted. */
    readonly compact_revision?: string;
    readonly events?: readonly Event[];
  };
}

interface Event {
  readonly type?: 'DELETE';
  readonly kv: { readonly key: string; readonly value?: string; readonly mod_revision: string };
}

/** A change of a key, or a progress notification, which has only a revision. */
type Change = readonly [revision: number, key: number, value: Value] | readonly [revision: number];

export class EtcdWatch {
  readonly #gateway: Gateway;
  #stop: AbortController | undefined;
  /** The revision at which the open stream continues. The stream is reused only if the next watch starts there. */
  #next = 0;
  #changes: Change[] = [];
  #ended: Error | undefined;
  #wake: () => void = () => {};

  constructor(gateway: Gateway) {
    this.#gateway = gateway;
  }

  /**
   * Returns the changes received so far, starting at revision `from`. A watch has no side effects, so every error is
   * definite.
   */
  async take(from: number): Promise<readonly Change[]> {
    if (this.#stop === undefined || this.#ended !== undefined || this.#next !== from)
      await this.#open(from);
    if (this.#changes.length === 0) await this.#waitForData(FIRST_CHANGE_TIMEOUT_MS);
    if (this.#changes.length > 0) await this.#waitForData(NEXT_CHANGE_TIMEOUT_MS);
    if (this.#changes.length === 0 && this.#ended !== undefined)
      throw this.#ended instanceof Definite
        ? this.#ended
        : new Definite(`the watch ended: ${(this.#ended as Error).message}`);
    const changes = this.#changes.splice(0);
    // A lagging node may send a progress notification that is older than the requested revision.
    this.#next = Math.max(from, (changes.at(-1)?.[0] ?? 0) + 1);
    return changes;
  }

  close(): void {
    this.#stop?.abort();
  }

  async #open(from: number): Promise<void> {
    this.close();
    const stop = new AbortController();
    this.#stop = stop;
    this.#ended = undefined;
    this.#changes = [];
    this.#next = from;
    const request = {
      create_request: {
        ...runRange(this.#gateway.node),
        start_revision: from,
        progress_notify: true,
      },
    };
    const response = await this.#gateway
      .post('watch', request, stop.signal)
      .catch((error: Error) => {
        this.#ended = error;
        throw error instanceof Definite ? error : new Unavailable(error.message);
      });
    this.#follow(response, stop).then(
      () => this.#end(stop, new Error('the server closed the stream')),
      (error: Error) => this.#end(stop, error),
    );
  }

  async #follow(response: IncomingMessage, stop: AbortController): Promise<void> {
    let rest = '';
    for await (const text of response.setEncoding('utf8') as AsyncIterable<string>) {
      // A response with large values spans hundreds of chunks, and splitting it after each would take quadratic time.
      if (!text.includes('\n')) {
        rest += text;
        continue;
      }
      const lines = (rest + text).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines.filter(Boolean)) {
        if (this.#stop === stop)
          this.#changes.push(...parseChanges(JSON.parse(line) as WatchResponse));
      }
      // The confirmation of a new watch precedes its changes, and must not end the wait for them.
      if (this.#changes.length > 0) this.#wake();
    }
  }

  #end(stop: AbortController, error: Error): void {
    if (this.#stop !== stop) return;
    this.#ended = error;
    this.#wake();
  }

  #waitForData(ms: number): Promise<void> {
    if (this.#ended !== undefined) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, ms);
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

/** Extracts the changes from a watch response. Throws if the response ends the stream. */
function parseChanges({ result, error }: WatchResponse): readonly Change[] {
  if (result === undefined) throw new Error(error?.message ?? 'a response has no result');
  const {
    header,
    created,
    canceled,
    cancel_reason: reason = 'canceled',
    compact_revision: compactRevision,
  } = result;
  if (canceled === true)
    throw compactRevision === undefined
      ? new Error(reason)
      : new Definite('compacted', Number(compactRevision));
  if (result.events !== undefined) return result.events.map(parseChange);
  return created === true ? [] : [[Number(header?.revision)]];
}

function parseChange({ type, kv }: Event): Change {
  const text = (field = ''): string => Buffer.from(field, 'base64').toString();
  const key = Number(text(kv.key).split('/').at(-1));
  const value = type === 'DELETE' ? null : decodeValue(text(kv.value));
  return [Number(kv.mod_revision), key, value];
}
