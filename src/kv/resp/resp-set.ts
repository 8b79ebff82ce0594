/** The options of `SET`. */
import { latin1Text } from '../../base/encodings.ts';
import { keep } from '../../base/memory.ts';

export interface SetOptions {
  condition?: string;
  /** What the key must hold (IFEQ); null: it must be absent (NX). */
  expected: Uint8Array | null;
  get: boolean;
}

/** The options after the value of a `SET`; a text: why they are refused. */
export function setOptions(args: readonly Uint8Array[]): SetOptions | string {
  const options: SetOptions = { expected: null, get: false };
  const said = new Map<string, string>();
  let unsupported: string | undefined;
  for (let at = 3; at < args.length; at++) {
    const word = latin1Text(args[at] as Uint8Array).toLowerCase();
    const { about, hasValue } = SET_OPTIONS.get(word) ?? {};
    if (about === undefined || (hasValue && ++at >= args.length)) return SYNTAX;
    // Of options that exclude each other only one is allowed; one without a value may be repeated.
    if (said.has(about) && (hasValue || said.get(about) !== word)) return SYNTAX;
    said.set(about, word);
    if (about === 'reply') options.get = true;
    if (about === 'condition') options.condition = word;
    if (word === 'ifeq') options.expected = keep(args[at] as Uint8Array);
    else if (hasValue)
      unsupported ??=
        about === 'lifetime'
          ? NO_EXPIRY
          : `ERR ${word.toUpperCase()} is not supported: NX, XX and IFEQ are`;
  }
  return unsupported ?? options;
}

interface SetOption {
  readonly about: 'reply' | 'lifetime' | 'condition';
  readonly hasValue: boolean;
}

/** All options that `SET` has in any Redis or Valkey. */
const SET_OPTIONS: ReadonlyMap<string, SetOption> = new Map([
  ['get', { about: 'reply', hasValue: false }],
  ['keepttl', { about: 'lifetime', hasValue: false }],
  ...alike('lifetime', true, 'ex', 'px', 'exat', 'pxat'),
  ...alike('condition', false, 'nx', 'xx'),
  ...alike('condition', true, 'ifeq', 'ifne', 'ifdeq', 'ifdne'),
]);

function alike(
  about: SetOption['about'],
  hasValue: boolean,
  ...words: readonly string[]
): (readonly [string, SetOption])[] {
  return words.map((word) => [word, { about, hasValue }]);
}

const NO_EXPIRY = 'ERR keys do not expire here: EX, PX, EXAT, PXAT are not supported';
const SYNTAX = 'ERR syntax error';
