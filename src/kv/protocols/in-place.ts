/**
 * Lets a server pass requests and messages to a state machine without allocating them. Their keys and values stay in the
 * receive buffer, and the objects that refer to them are reused. Such an input is *borrowed*: a message is valid until
 * the end of its step, and a command until its response. The state machine must copy whatever it needs for longer, with
 * `copyTs`, `retainBytes`, `retainCommand` or `retainMessage`. That also applies to outgoing messages and pooled records.
 */
import type { Writer } from '../../base/bytes.ts';
import type { CommandLike } from '../codec/borrowed-command.ts';
import type { KeyMap } from '../table/key-map.ts';
import type { Input } from './machine.ts';

/** The methods of a protocol that accepts borrowed inputs. */
export interface InPlaceInputs<S, M> {
  /** Creates a message that `decode` can overwrite. */
  createMessage(): M;
  /**
   * Decodes the payload at `data[start … end)` into `message`. It returns false for an invalid frame, and may do so for any
   * other. The frame is then passed to the protocol's ordinary codec.
   */
  decode(message: M, kind: number, data: DataView, start: number, end: number): boolean;
  /** Returns whether a decoded message may make reads wait. The server applies it after the inputs that arrive with it. */
  blocksReads(message: M): boolean;
  /** Encodes a message that was passed to `Effects.sendBorrowed`, and returns the frame kind. */
  encode(message: M, w: Writer): number;
  /** Announces the next inputs, so that the rows of their keys can be loaded together. */
  prefetch(s: S, inputs: readonly Input<M, unknown, CommandLike>[]): void;
}

/** The methods of a protocol that accepts borrowed reads, but needs copies of all other inputs. */
export type InPlaceReads<S> = Pick<InPlaceInputs<S, unknown>, 'prefetch'>;

/** Returns the methods of a protocol that serves reads from a `KeyMap`. */
export function createInPlaceReads<S>(
  getKeys: (s: S) => Pick<KeyMap<unknown>, 'expect' | 'prefetch'>,
): InPlaceReads<S> {
  return {
    prefetch(s, inputs) {
      const keys = getKeys(s);
      // An iterator would allocate until this function is optimized.
      for (let i = 0; i < inputs.length; i++) {
        const input = inputs[i]!;
        if (input.kind !== 'request' || input.command.f !== 'get') continue;
        if (typeof input.command.key !== 'string') keys.expect(input.command.key);
      }
      keys.prefetch();
    },
  };
}
