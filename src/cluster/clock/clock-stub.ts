/** The machine code of clock-stub.s, and the encoding of the table from which it reads the clock errors. */

export const CODE: Buffer = Buffer.from(
  [
    '4c8b1509010000b8e40000000f0585c00f85ab00000083ff0b0f87a200000041f6c20175db4c8b1dec000000',
    '4c8d05ed000000b9210900000fa3f972124983c3044983c038b9d20200000fa3f973724c690e00ca9a3b4c03',
    '4e084c89c8492b400849f76810480facd0204903004889c14c89c831d249f77018a8017404490348204901c9',
    '492b48284c3b15810000000f856bffffff4889c848f7d8480f48c148c1e810413b0376034189034c89c831d2',
    'b900ca9a3b48f7f14889064889560831c0c34885f67407b8600000000f054885ff741c4889fe31ffe823ffff',
    'ff488b460831d2b9e803000048f7f14889460831c0c3574883ec104889e631ffe8fffeffff58595f4885ff74',
    '03488907c3cccccc',
  ].join(''),
  'hex',
);

/** The offset in `CODE` of the replacement for each vDSO function. */
export const ENTRY_POINTS: Readonly<Record<string, number>> = {
  __vdso_clock_gettime: 0,
  __vdso_gettimeofday: 0xc2,
  __vdso_time: 0xf2,
};

/** The error of one clock. Times are in nanoseconds. */
export interface ClockSetting {
  /** The error at the true time `since`. */
  readonly offset: bigint;
  readonly since: bigint;
  /** The drift, as a fixed-point number with 32 fractional bits. */
  readonly rate: bigint;
  readonly period: bigint;
  readonly strobe: bigint;
  /** The error relative to which the stub measures. */
  readonly baseline: bigint;
  /** The offset that was requested, without accumulated drift. The stub does not read it. */
  readonly requested: bigint;
}

export interface StubTable {
  /** A sequence lock: the stub retries if this number is odd or changes while it reads the table. */
  readonly sequence: bigint;
  /** The address of two 32-bit words, in which the stub records the largest wall and monotonic errors it returned. */
  readonly record: bigint;
  readonly wall: ClockSetting;
  readonly monotonic: ClockSetting;
}

const FIELDS = ['offset', 'since', 'rate', 'period', 'strobe', 'baseline', 'requested'] as const;

export const TABLE_BYTES: number = 8 * (2 + 2 * FIELDS.length);
export const RECORD_UNIT_NS: number = 2 ** 16;

export function encodeTable({ sequence, record, wall, monotonic }: StubTable): Buffer {
  const settings = [wall, monotonic].flatMap((setting) => FIELDS.map((field) => setting[field]));
  return Buffer.from(BigInt64Array.of(sequence, record, ...settings).buffer);
}

export function decodeTable(bytes: Buffer): StubTable {
  const word = (index: number): bigint => bytes.readBigInt64LE(8 * index);
  const setting = (first: number): ClockSetting =>
    Object.fromEntries(FIELDS.map((field, i) => [field, word(first + i)])) as Record<
      keyof ClockSetting,
      bigint
    >;
  return {
    sequence: word(0),
    record: word(1),
    wall: setting(2),
    monotonic: setting(2 + FIELDS.length),
  };
}
