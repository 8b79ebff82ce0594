/** Implements pgbench's arithmetic operators and functions. None of them receives NULL. */
import type { Random } from '../../base/random.ts';
import { type Numeric, requireInt64, toInteger } from './value.ts';

export type Operation = (operands: readonly Numeric[], random: Random) => Numeric;
/** Draws an offset below `size`, for a parameter that the caller has not checked. */
type Distribution = (random: Random, size: number, parameter: number) => number;

/** The value of `:default_seed` and `:random_seed`. It is constant, so that a plan can be replayed. */
export const DEFAULT_SEED = 5432n;
const RANDOM_RANGE = 2 ** 30;
const MURMUR_FACTOR = 0xc6a4a7935bd1e995n;
const FNV_BASIS = 0xcbf29ce484222325n;
const FNV_PRIME = 0x100000001b3n;

const remainder = onIntegers((a, b) => a % requireDivisor(b));
const power = onDoubles(Math.pow);
const murmur2 = onIntegers(hashMurmur2);

export const OPERATORS: Readonly<Record<string, Operation>> = {
  '+': onEither(
    (a, b) => a + b,
    (a, b) => a + b,
  ),
  '-': onEither(
    (a, b) => a - b,
    (a, b) => a - b,
  ),
  '*': onEither(
    (a, b) => a * b,
    (a, b) => a * b,
  ),
  '/': onEither(
    (a, b) => a / requireDivisor(b),
    (a, b) => a / b,
  ),
  '%': remainder,
  '&': onIntegers((a, b) => a & b),
  '|': onIntegers((a, b) => a | b),
  '#': onIntegers((a, b) => a ^ b),
  '<<': onIntegers((a, b) => a << (b & 63n)),
  '>>': onIntegers((a, b) => a >> (b & 63n)),
};

export const FUNCTIONS: ReadonlyMap<string, readonly [min: number, max: number, Operation]> =
  new Map([
    ['abs', [1, 1, ([a = 0]) => (a < 0 ? -a : a)]],
    ['debug', [1, 1, ([a = 0]) => a]],
    ['double', [1, 1, onDoubles(Number)]],
    ['exp', [1, 1, onDoubles(Math.exp)]],
    ['greatest', [1, Infinity, extremum((a, b) => a > b)]],
    ['hash', [1, 2, murmur2]],
    ['hash_fnv1a', [1, 2, onIntegers(hashFnv1a)]],
    ['hash_murmur2', [1, 2, murmur2]],
    ['int', [1, 1, onIntegers((a) => a)]],
    ['least', [1, Infinity, extremum((a, b) => a < b)]],
    ['ln', [1, 1, onDoubles(Math.log)]],
    ['mod', [2, 2, remainder]],
    ['permute', [2, 3, onIntegers(permute)]],
    ['pi', [0, 0, () => Math.PI]],
    ['pow', [2, 2, power]],
    ['power', [2, 2, power]],
    ['random', [2, 2, inRange(drawUniform)]],
    ['random_exponential', [3, 3, inRange(drawExponential)]],
    ['random_gaussian', [3, 3, inRange(drawGaussian)]],
    ['random_zipfian', [3, 3, inRange(drawZipfian)]],
    ['sqrt', [1, 1, onDoubles(Math.sqrt)]],
  ]);

/** The result wraps around, as that of a bitwise operator in C does. */
function onIntegers(compute: (...operands: bigint[]) => bigint): Operation {
  return (operands) => BigInt.asIntN(64, compute(...operands.map(toInteger)));
}

function onDoubles(compute: (...operands: number[]) => number): Operation {
  return (operands) => compute(...operands.map(Number));
}

/** The result is an integer only if both operands are. */
function onEither(
  integers: (a: bigint, b: bigint) => bigint,
  doubles: (a: number, b: number) => number,
): Operation {
  return ([a, b]) =>
    typeof a === 'bigint' && typeof b === 'bigint'
      ? requireInt64(integers(a, b))
      : doubles(Number(a), Number(b));
}

function extremum(isBetter: (a: Numeric, b: Numeric) => boolean): Operation {
  return (operands) => {
    const best = operands.reduce((a, b) => (isBetter(a, b) ? a : b));
    return operands.some((each) => typeof each === 'number') ? Number(best) : best;
  };
}

function requireDivisor(value: bigint): bigint {
  if (value === 0n) throw new Error('division by zero');
  return value;
}

function hashMurmur2(value: bigint, seed = DEFAULT_SEED): bigint {
  const multiply = (x: bigint): bigint => BigInt.asUintN(64, x * MURMUR_FACTOR);
  const fold = (x: bigint): bigint => x ^ (x >> 47n);
  return fold(multiply(fold(multiply(seed ^ multiply(8n) ^ multiply(fold(multiply(value)))))));
}

function hashFnv1a(value: bigint, seed = DEFAULT_SEED): bigint {
  let hash = FNV_BASIS ^ seed;
  for (let shift = 0n; shift < 64n; shift += 8n)
    hash = (hash ^ ((value >> shift) & 0xffn)) * FNV_PRIME;
  return hash;
}

/** pgbench's permutation differs between its versions. This one multiplies by a prime that exceeds any size. */
function permute(value: bigint, size: bigint, seed = DEFAULT_SEED): bigint {
  if (size <= 0n) throw new Error('the size of a permutation must be positive');
  const prime = 2n ** 89n - 1n;
  return ((BigInt.asUintN(64, value) % size) * prime + hashMurmur2(seed)) % size;
}

function inRange(draw: Distribution): Operation {
  return ([first = 0n, last = 0n, parameter], random) => {
    const low = toInteger(first);
    const size = requireInt64(toInteger(last) - low + 1n);
    if (size <= 0n) throw new Error(`the random range from ${first} to ${last} is empty`);
    return low + (BigInt(Math.floor(draw(random, Number(size), Number(parameter)))) % size);
  };
}

/** Returns a number in [0, 1) with 53 random bits. */
function drawFraction(random: Random): number {
  return (random.next() * 2 ** 21 + (random.next() >>> 11)) / 2 ** 53;
}

/** A small range consumes only one draw. A history records only the seed of a transaction, so its values depend on that. */
function drawUniform(random: Random, size: number): number {
  return (
    size * (size <= RANDOM_RANGE ? random.below(RANDOM_RANGE) / RANDOM_RANGE : drawFraction(random))
  );
}

function drawExponential(random: Random, size: number, rate: number): number {
  if (!(rate > 0)) throw new Error('the parameter of random_exponential must be positive');
  return (size * -Math.log1p(drawFraction(random) * Math.expm1(-rate))) / rate;
}

/** The parameter is the number of standard deviations on each side of the middle. */
function drawGaussian(random: Random, size: number, width: number): number {
  if (!(width >= 2)) throw new Error('the parameter of random_gaussian must be at least 2');
  for (;;) {
    const radius = Math.sqrt(-2 * Math.log1p(-drawFraction(random)));
    const deviation = radius * Math.cos(2 * Math.PI * drawFraction(random));
    if (Math.abs(deviation) < width) return (size * (deviation + width)) / (2 * width);
  }
}

/** Draws a rank from the continuous power law, and accepts it with the ratio of the discrete density to that one. */
function drawZipfian(random: Random, size: number, exponent: number): number {
  if (!(exponent >= 1.001 && exponent <= 1000))
    throw new Error('the parameter of random_zipfian must be between 1.001 and 1000');
  const decay = 1 - exponent;
  const ratio = (rank: number): number => -1 / (rank * Math.expm1(decay * Math.log1p(1 / rank)));
  for (;;) {
    const tail = 1 - drawFraction(random) * (1 - (size + 1) ** decay);
    const rank = Math.floor(tail ** (1 / decay));
    if (rank <= size && drawFraction(random) * ratio(1) <= ratio(rank)) return rank - 1;
  }
}
