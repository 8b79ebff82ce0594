/**
 * Event templates, which are learned while reading. A template consists of literal text and holes for the variable
 * parts. Most events in a file match one of a few templates and need no parser: their bytes are compared with the
 * literal text, and the contents of the holes go straight to their fields. The meaning of a template comes from the
 * format's full parser (`learn-template.ts`).
 *
 * All templates form one trie of steps. Each step is followed by its successor, and `other` gives the alternative to
 * try if it does not match.
 */
import { exactNumber } from '../exact-numbers.ts';
import { isTimeoutError } from '../timed-out.ts';
import { MINUS, OPEN_LIST, POINT, QUOTE, fractionEnd, labelEnd, stringEnd } from './characters.ts';
import { LOW_DIGITS, type LongTimes } from './long-times.ts';
import { NO_END, type ScannedEvent } from './scanned.ts';
import { PLAIN_MAX, type Values } from './values.ts';
import { growColumn } from './grow-column.ts';

/**
 * The kinds of holes: a non-negative number, a negative number, a quoted string, a list of micro-operations and a
 * label.
 */
export const [NUMBER, NEGATIVE, TEXT, MICROS, LABEL] = [0, 1, 2, 3, 4] as const;
export type HoleKind = typeof NUMBER | typeof NEGATIVE | typeof TEXT | typeof MICROS | typeof LABEL;

/** The event fields that holes can fill. */
export const FILLED = [
  ...(['process', 'index', 'time', 'key', 'value', 'second', 'third'] as const),
  ...(['result', 'observed', 'ends'] as const),
];
/** The possible destinations for the contents of a hole. */
const FIELDS = [...FILLED, ...(['micros', 'error', 'nowhere'] as const)];
export type Field = (typeof FIELDS)[number];
const [PROCESS, INDEX, TIME, KEY, VALUE, SECOND] = [0, 1, 2, 3, 4, 5];
const [THIRD, RESULT, OBSERVED, ENDS, ERROR, NOWHERE] = [6, 7, 8, 9, 11, 12];

/**
 * A non-negative step matches four bytes at once, the last of which is below 128. A negative step matches one byte
 * (`BYTE` − byte) or a hole (`HOLE` − 16 × kind − field), or ends a template.
 */
const [BYTE, HOLE, END] = [-1, -257, -1000];
/** The number of bytes that may be read past the end of the buffer. */
export const SLACK = 4;
/** Numbers with more digits may lose precision. */
const DIGITS_MAX = 15;
const [ZERO, NINE] = [0x30, 0x39];
/** The maximum total number of steps. A history that needs more has too many templates. */
const STEPS_MAX = 1 << 18;

/** A literal byte, or a hole with its field. */
export type TemplatePart = number | { readonly kind: HoleKind; readonly field: Field };

/** The placeholder for a field that a hole fills. */
export const FROM_HOLE = -0x7fff_fffd;

export interface Template {
  readonly steps: readonly TemplatePart[];
  /** The fields that are constant across events. The others are `FROM_HOLE`. */
  readonly fixed: ScannedEvent;
  /** The number of newlines in the template. */
  readonly lines: number;
}

interface Numbers {
  readonly values: Values;
  readonly longTimes: LongTimes;
  key(key: number | string): number;
}

export class TemplateMatcher {
  readonly #numbers: Numbers;
  readonly #micros: (bytes: Buffer, from: number) => number;
  readonly #fractions: boolean;
  readonly #templates: Template[] = [];
  #code = new Int32Array(1 << 12);
  #other = new Int32Array(1 << 12);
  /** Step 0 is reserved to mean no step. */
  #size = 1;
  #bytes: Buffer = Buffer.alloc(SLACK);
  #view = new DataView(this.#bytes.buffer);
  /** The number of newlines in the last matched event. */
  lines = 0;

  /**
   * `micros` reads a list of micro-operations and returns the offset after it, or 0 on failure. `fractions` means that
   * numbers may have a decimal point and that times are taken literally.
   */
  constructor(
    numbers: Numbers,
    micros: (bytes: Buffer, from: number) => number,
    fractions: boolean,
  ) {
    this.#fractions = fractions;
    this.#numbers = numbers;
    this.#micros = micros;
  }

  /** Sets the buffer to match against. It must be followed by `SLACK` readable bytes. */
  setBuffer(bytes: Buffer): void {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset);
  }

  /** Reads the event at `from` into `event`. Returns the offset after it, or −1 if no template matches. */
  match(from: number, event: ScannedEvent): number {
    const [code, other, view, bytes] = [this.#code, this.#other, this.#view, this.#bytes];
    let p = from;
    let s = 1;
    event.time = event.ends = Number.NaN;
    event.micros = event.index = -1;
    event.timedOut = false;
    for (;;) {
      const c = code[s] as number;
      if (c >= 0) {
        if (c === view.getInt32(p, true)) {
          p += 4;
          s++;
          continue;
        }
      } else if (c === END) {
        // Bytes past the end of the buffer are stale and must not match.
        if (p > bytes.length) return -1;
        this.#complete(event, this.#templates[other[s] as number] as Template);
        return p;
      } else {
        const end = c > HOLE ? p + 1 : this.#fill(bytes, p, HOLE - c, event);
        if (end > 0 && (c <= HOLE || BYTE - c === bytes[p])) {
          p = end;
          s++;
          continue;
        }
      }
      s = other[s] as number;
      if (s === 0) return -1;
    }
  }

  /** Adds a template. Returns false if there are too many. */
  add({ steps, ...template }: Template): boolean {
    if (this.#size + steps.length + 1 > STEPS_MAX) return false;
    const codes = encodeSteps(steps);
    let s = this.#size > 1 ? 1 : 0;
    let last = 0;
    let i = 0;
    while (s > 0 && i < codes.length) {
      if (this.#code[s] === codes[i]) {
        if (codes[i] === END) return true;
        s++;
        i++;
        last = 0;
      } else {
        last = s;
        s = this.#other[s] as number;
      }
    }
    if (last > 0) this.#other[last] = this.#size;
    for (; i < codes.length; i++) this.#push(codes[i] as number);
    this.#other[this.#size - 1] = this.#templates.push({ steps: [], ...template }) - 1;
    return true;
  }

  #push(code: number): void {
    if (this.#size === this.#code.length) {
      this.#code = growColumn(this.#code);
      this.#other = growColumn(this.#other);
    }
    this.#code[this.#size++] = code;
  }

  /** Fills a hole and returns the offset after it, or 0 if the text does not match. */
  #fill(b: Buffer, from: number, hole: number, e: ScannedEvent): number {
    return hole < 16 ? this.#number(b, from, hole, e) : this.#fillOther(b, from, hole, e);
  }

  #complete(e: ScannedEvent, { fixed, lines }: Template): void {
    e.type = fixed.type;
    e.f = fixed.f;
    if (fixed.process !== FROM_HOLE) e.process = fixed.process;
    if (fixed.key !== FROM_HOLE) e.key = fixed.key;
    if (fixed.value !== FROM_HOLE) e.value = fixed.value;
    if (fixed.second !== FROM_HOLE) e.second = fixed.second;
    if (fixed.third !== FROM_HOLE) e.third = fixed.third;
    if (fixed.result !== FROM_HOLE) e.result = fixed.result;
    if (fixed.observed !== FROM_HOLE) e.observed = fixed.observed;
    if (fixed.timedOut) e.timedOut = true;
    this.lines = lines;
  }

  /** Reads a non-negative integer into a field and returns the offset after it, or 0 if there is none. */
  #number(b: Buffer, from: number, field: number, e: ScannedEvent): number {
    let p = from;
    let x = 0;
    let c = (b[p] as number) - ZERO;
    while (c >= 0 && c <= 9) {
      x = x * 10 + c;
      c = (b[++p] as number) - ZERO;
    }
    const digits = p - from;
    if (digits === 0 || (digits > 1 && b[from] === ZERO)) return 0;
    if (c === POINT - ZERO) return this.#fraction(b, from, fractionEnd(b, p), field, e);
    if (field === TIME || field === ENDS) return this.#time(b, from, p, field, x, e) ? p : 0;
    if (x <= Number.MAX_SAFE_INTEGER) this.#put(field, x, e);
    else if (field === PROCESS || field === INDEX) return 0;
    else this.#text(field, b, from, p, e);
    return p;
  }

  /** Reads a number with a fraction, which is supported only for times and ignored fields. */
  #fraction(b: Buffer, from: number, to: number, field: number, e: ScannedEvent): number {
    if (!this.#fractions) return 0;
    if (field === NOWHERE) return to;
    const time = field === TIME ? exactNumber(b.toString('latin1', from, to)) : undefined;
    if (typeof time !== 'number') return 0;
    e.time = time;
    return to;
  }

  /**
   * Stores a time whose digits are in the given range and whose numeric value is `x`. Returns false if it needs the
   * full parser.
   */
  #time(b: Buffer, from: number, to: number, field: number, x: number, e: ScannedEvent): boolean {
    const { longTimes } = this.#numbers;
    let time = x;
    if (x > Number.MAX_SAFE_INTEGER) {
      // The largest 64-bit integer may be a placeholder for a missing end time.
      if (to - from > DIGITS_MAX + LOW_DIGITS || (field === ENDS && b[from] === NINE)) return false;
      time = longTimes.since(
        parseDigits(b, from, to - LOW_DIGITS),
        parseDigits(b, to - LOW_DIGITS, to),
      );
    } else if (field === ENDS && x === 0) time = NO_END;
    else if (longTimes.began) return false;
    if (field === TIME) e.time = time;
    else e.ends = time;
    return true;
  }

  #put(field: number, x: number, e: ScannedEvent): void {
    switch (field) {
      case PROCESS:
        e.process = x;
        return;
      case INDEX:
        e.index = x;
        return;
      case TIME:
        e.time = x;
        return;
      case ENDS:
        e.ends = x === -1 ? NO_END : x;
        return;
      case KEY:
        e.key = this.#numbers.key(x);
        return;
      case NOWHERE:
        return;
      default:
        this.#value(field, x >= 0 && x <= PLAIN_MAX ? x : this.#numbers.values.number(x), e);
    }
  }

  #value(field: number, id: number, e: ScannedEvent): void {
    if (field === VALUE) e.value = id;
    else if (field === SECOND) e.second = id;
    else if (field === THIRD) e.third = id;
    else if (field === RESULT) e.result = id;
    else if (field === OBSERVED) e.observed = id;
  }

  /** Fills the less common kinds of holes. */
  #fillOther(b: Buffer, from: number, hole: number, e: ScannedEvent): number {
    const kind = hole >> 4;
    const field = hole & 15;
    if (kind === NEGATIVE) {
      const end = b[from] === MINUS ? this.#number(b, from + 1, NOWHERE, e) : 0;
      if (end === 0 || end - from > DIGITS_MAX + 1) return 0;
      const x = Number(b.toString('latin1', from, end));
      if (!Number.isInteger(x)) return 0;
      this.#put(field, x, e);
      return end;
    }
    if (kind === LABEL) {
      const end = labelEnd(b, from);
      if (end > 0) this.#text(field, b, from, end, e);
      return end;
    }
    if (kind === TEXT) {
      const end = b[from] === QUOTE ? stringEnd(b, from) : 0;
      if (end > 0) this.#text(field, b, from + 1, end - 1, e);
      return end;
    }
    if (b[from] !== OPEN_LIST) return 0;
    e.micros = from;
    return this.#micros(b, from);
  }

  #text(field: number, b: Buffer, from: number, to: number, e: ScannedEvent): void {
    if (field === NOWHERE) return;
    const text = b.toString('utf8', from, to);
    if (field === PROCESS) e.process = text;
    else if (field === KEY) e.key = this.#numbers.key(text);
    else if (field === ERROR) e.timedOut ||= isTimeoutError(text);
    else this.#value(field, this.#numbers.values.id(text), e);
  }
}

/** Parses the digits in the given range. */
function parseDigits(b: Buffer, from: number, to: number): number {
  let x = 0;
  for (let p = from; p < to; p++) x = x * 10 + (b[p] as number) - ZERO;
  return x;
}

function encodeSteps(steps: readonly TemplatePart[]): number[] {
  const codes: number[] = [];
  let text: number[] = [];
  const flush = (): void => {
    for (let i = 0; i < text.length;) {
      const word = Buffer.from(text.slice(i, i + 4));
      const whole = word.length === 4 && (word[3] as number) < 128;
      codes.push(whole ? word.readInt32LE() : BYTE - (text[i] as number));
      i += whole ? 4 : 1;
    }
    text = [];
  };
  for (const step of steps) {
    if (typeof step === 'number') {
      text.push(step);
      continue;
    }
    flush();
    codes.push(HOLE - 16 * step.kind - FIELDS.indexOf(step.field));
  }
  flush();
  return [...codes, END];
}
