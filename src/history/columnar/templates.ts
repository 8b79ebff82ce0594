/**
 * Matches events against templates that are learned while reading. A template consists of literal text and holes, which
 * are the parts that vary between events. Most events in a file match one of a few templates and need no parser: their
 * bytes are compared with the literal text, and the contents of the holes go straight to their fields.
 * `learn-template.ts` derives each template from the format's full parser.
 *
 * All templates form one trie of matching steps. Each step is followed by its successor, and has a link to an
 * alternative step to try if it does not match.
 */
import { exactNumber } from '../exact-numbers.ts';
import { isTimeoutError } from '../timed-out.ts';
import { MINUS, OPEN_LIST, POINT, QUOTE, fractionEnd, labelEnd, stringEnd } from './characters.ts';
import { LOW_DIGITS, type LongTimes } from './long-times.ts';
import { NO_END, type ScannedEvent } from './scanned.ts';
import { PLAIN_MAX, type Values } from './values.ts';
import { growColumn } from './grow-column.ts';

/**
 * The kinds of variable parts (holes) in an event template: a non-negative number, a negative number, a quoted string,
 * a list of micro-operations, and an unquoted identifier such as `k12`.
 */
export const [NUMBER, NEGATIVE, TEXT, MICROS, LABEL] = [0, 1, 2, 3, 4] as const;
export type HoleKind = typeof NUMBER | typeof NEGATIVE | typeof TEXT | typeof MICROS | typeof LABEL;

/** The event fields that the variable parts of a template can fill. */
export const FILLED = [
  ...(['process', 'index', 'time', 'key', 'value', 'second', 'third'] as const),
  ...(['result', 'observed', 'ends'] as const),
];
/** The possible destinations of a variable part of a template. `nowhere` means that its contents are ignored. */
const FIELDS = [...FILLED, ...(['micros', 'error', 'nowhere'] as const)];
export type Field = (typeof FIELDS)[number];
const PROCESS = 0;
const INDEX = 1;
const TIME = 2;
const KEY = 3;
const VALUE = 4;
const SECOND = 5;
const THIRD = 6;
const RESULT = 7;
const OBSERVED = 8;
const ENDS = 9;
const ERROR = 11;
const NOWHERE = 12;

/**
 * Each step of template matching is encoded as one integer. A non-negative step matches four bytes at once, the last of
 * which is below 128. A negative step matches one byte (`BYTE` − byte), reads a variable part (`HOLE` − 16 × kind −
 * field), or ends the template (`END`).
 */
const BYTE = -1;
const HOLE = -257;
const END = -1000;
/** The number of padding bytes that must follow the input, because the matcher loads four bytes at a time. */
export const SLACK = 4;
/** An integer with more than this many digits may lose precision in a double. */
const DIGITS_MAX = 15;
const ZERO = 0x30;
const NINE = 0x39;
/** The maximum number of matching steps in all templates together. No more templates are learned beyond this limit. */
const STEPS_MAX = 1 << 18;

/** One element of a template: a literal byte, or a variable part together with the event field that it fills. */
export type TemplatePart = number | { readonly kind: HoleKind; readonly field: Field };

/** Marks an event field that is filled from a variable part of the template rather than being constant. */
export const FROM_HOLE = -0x7fff_fffd;

export interface Template {
  readonly steps: readonly TemplatePart[];
  /** The field values shared by all events that match the template. Fields that vary are set to `FROM_HOLE`. */
  readonly fixed: ScannedEvent;
  /** The number of line breaks in an event that matches the template, which is needed to keep line numbers correct. */
  readonly lines: number;
}

interface IdSource {
  readonly values: Values;
  readonly longTimes: LongTimes;
  key(key: number | string): number;
}

export class TemplateMatcher {
  readonly #ids: IdSource;
  readonly #micros: (bytes: Buffer, from: number) => number;
  readonly #fractions: boolean;
  readonly #templates: Template[] = [];
  #code = new Int32Array(1 << 12);
  #alternatives = new Int32Array(1 << 12);
  /** The number of matching steps in use. Step 0 is reserved to mean that there is no alternative. */
  #size = 1;
  #bytes: Buffer = Buffer.alloc(SLACK);
  #view = new DataView(this.#bytes.buffer);
  /** The number of newlines in the last matched event. */
  lines = 0;

  /**
   * Creates a matcher without templates. `micros` reads a list of micro-operations and returns the offset after it, or
   * 0 on failure. If `fractions` is set, times and ignored numbers may have a decimal point.
   */
  constructor(ids: IdSource, micros: (bytes: Buffer, from: number) => number, fractions: boolean) {
    this.#fractions = fractions;
    this.#ids = ids;
    this.#micros = micros;
  }

  /** Sets the input to match templates against. The input must be followed by `SLACK` readable padding bytes. */
  setBuffer(bytes: Buffer): void {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset);
  }

  /** Reads the event at `from` into `event`. Returns the offset after it, or −1 if no template matches. */
  match(from: number, event: ScannedEvent): number {
    const code = this.#code;
    const alternatives = this.#alternatives;
    const view = this.#view;
    const bytes = this.#bytes;
    let p = from;
    let step = 1;
    event.time = event.ends = Number.NaN;
    event.micros = event.index = -1;
    event.timedOut = false;
    for (;;) {
      const stepCode = code[step] as number;
      if (stepCode >= 0) {
        if (stepCode === view.getInt32(p, true)) {
          p += 4;
          step++;
          continue;
        }
      } else if (stepCode === END) {
        // The padding after the input may hold bytes of an earlier block, so a match that extends into it is invalid.
        if (p > bytes.length) return -1;
        this.#complete(event, this.#templates[alternatives[step] as number] as Template);
        return p;
      } else {
        const end = stepCode > HOLE ? p + 1 : this.#fill(bytes, p, HOLE - stepCode, event);
        if (end > 0 && (stepCode <= HOLE || BYTE - stepCode === bytes[p])) {
          p = end;
          step++;
          continue;
        }
      }
      step = alternatives[step] as number;
      if (step === 0) return -1;
    }
  }

  /** Adds a template to the matcher. Returns false if the matcher is full. */
  add({ steps, ...template }: Template): boolean {
    if (this.#size + steps.length + 1 > STEPS_MAX) return false;
    const codes = encodeSteps(steps);
    let step = this.#size > 1 ? 1 : 0;
    let lastAlternative = 0;
    let i = 0;
    while (step > 0 && i < codes.length) {
      if (this.#code[step] === codes[i]) {
        if (codes[i] === END) return true;
        step++;
        i++;
        lastAlternative = 0;
      } else {
        lastAlternative = step;
        step = this.#alternatives[step] as number;
      }
    }
    if (lastAlternative > 0) this.#alternatives[lastAlternative] = this.#size;
    for (; i < codes.length; i++) this.#push(codes[i] as number);
    this.#alternatives[this.#size - 1] = this.#templates.push({ steps: [], ...template }) - 1;
    return true;
  }

  #push(code: number): void {
    if (this.#size === this.#code.length) {
      this.#code = growColumn(this.#code);
      this.#alternatives = growColumn(this.#alternatives);
    }
    this.#code[this.#size++] = code;
  }

  /**
   * Reads a variable part of a template into its event field. Returns the offset after that part, or 0 if the text does
   * not match.
   */
  #fill(b: Buffer, from: number, hole: number, scanned: ScannedEvent): number {
    return hole < 16
      ? this.#number(b, from, hole, scanned)
      : this.#fillOther(b, from, hole, scanned);
  }

  #complete(scanned: ScannedEvent, { fixed, lines }: Template): void {
    scanned.type = fixed.type;
    scanned.f = fixed.f;
    if (fixed.process !== FROM_HOLE) scanned.process = fixed.process;
    if (fixed.key !== FROM_HOLE) scanned.key = fixed.key;
    if (fixed.value !== FROM_HOLE) scanned.value = fixed.value;
    if (fixed.second !== FROM_HOLE) scanned.second = fixed.second;
    if (fixed.third !== FROM_HOLE) scanned.third = fixed.third;
    if (fixed.result !== FROM_HOLE) scanned.result = fixed.result;
    if (fixed.observed !== FROM_HOLE) scanned.observed = fixed.observed;
    if (fixed.timedOut) scanned.timedOut = true;
    this.lines = lines;
  }

  /** Reads a non-negative integer into a field and returns the offset after it, or 0 if there is none. */
  #number(b: Buffer, from: number, field: number, scanned: ScannedEvent): number {
    let p = from;
    let x = 0;
    let c = (b[p] as number) - ZERO;
    while (c >= 0 && c <= 9) {
      x = x * 10 + c;
      c = (b[++p] as number) - ZERO;
    }
    const digits = p - from;
    if (digits === 0 || (digits > 1 && b[from] === ZERO)) return 0;
    if (c === POINT - ZERO) return this.#fraction(b, from, fractionEnd(b, p), field, scanned);
    if (field === TIME || field === ENDS) return this.#time(b, from, p, field, x, scanned) ? p : 0;
    if (x <= Number.MAX_SAFE_INTEGER) this.#put(field, x, scanned);
    else if (field === PROCESS || field === INDEX) return 0;
    else this.#text(field, b, from, p, scanned);
    return p;
  }

  /** Reads a number with a fraction, which is supported only for times and ignored fields. */
  #fraction(b: Buffer, from: number, to: number, field: number, scanned: ScannedEvent): number {
    if (!this.#fractions) return 0;
    if (field === NOWHERE) return to;
    const time = field === TIME ? exactNumber(b.toString('latin1', from, to)) : undefined;
    if (typeof time !== 'number') return 0;
    scanned.time = time;
    return to;
  }

  /**
   * Stores a time in the event, given the byte range of its digits and their numeric value `x`. Returns false if the
   * time needs the full parser.
   */
  #time(
    b: Buffer,
    from: number,
    to: number,
    field: number,
    x: number,
    scanned: ScannedEvent,
  ): boolean {
    const { longTimes } = this.#ids;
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
    if (field === TIME) scanned.time = time;
    else scanned.ends = time;
    return true;
  }

  #put(field: number, x: number, scanned: ScannedEvent): void {
    switch (field) {
      case PROCESS:
        scanned.process = x;
        return;
      case INDEX:
        scanned.index = x;
        return;
      case TIME:
        scanned.time = x;
        return;
      case ENDS:
        scanned.ends = x === -1 ? NO_END : x;
        return;
      case KEY:
        scanned.key = this.#ids.key(x);
        return;
      case NOWHERE:
        return;
      default:
        this.#value(field, x >= 0 && x <= PLAIN_MAX ? x : this.#ids.values.number(x), scanned);
    }
  }

  #value(field: number, id: number, scanned: ScannedEvent): void {
    if (field === VALUE) scanned.value = id;
    else if (field === SECOND) scanned.second = id;
    else if (field === THIRD) scanned.third = id;
    else if (field === RESULT) scanned.result = id;
    else if (field === OBSERVED) scanned.observed = id;
  }

  /** Reads a variable part that is a negative number, an identifier, a string or a list of micro-operations. */
  #fillOther(b: Buffer, from: number, hole: number, scanned: ScannedEvent): number {
    const kind = hole >> 4;
    const field = hole & 15;
    if (kind === NEGATIVE) {
      const end = b[from] === MINUS ? this.#number(b, from + 1, NOWHERE, scanned) : 0;
      if (end === 0 || end - from > DIGITS_MAX + 1) return 0;
      const x = Number(b.toString('latin1', from, end));
      if (!Number.isInteger(x)) return 0;
      this.#put(field, x, scanned);
      return end;
    }
    if (kind === LABEL) {
      const end = labelEnd(b, from);
      if (end > 0) this.#text(field, b, from, end, scanned);
      return end;
    }
    if (kind === TEXT) {
      const end = b[from] === QUOTE ? stringEnd(b, from) : 0;
      if (end > 0) this.#text(field, b, from + 1, end - 1, scanned);
      return end;
    }
    if (b[from] !== OPEN_LIST) return 0;
    scanned.micros = from;
    return this.#micros(b, from);
  }

  #text(field: number, b: Buffer, from: number, to: number, scanned: ScannedEvent): void {
    if (field === NOWHERE) return;
    const text = b.toString('utf8', from, to);
    if (field === PROCESS) scanned.process = text;
    else if (field === KEY) scanned.key = this.#ids.key(text);
    else if (field === ERROR) scanned.timedOut ||= isTimeoutError(text);
    else this.#value(field, this.#ids.values.id(text), scanned);
  }
}

/** Parses the decimal digits in the given byte range as an integer. */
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
      const isFourByteStep = word.length === 4 && (word[3] as number) < 128;
      codes.push(isFourByteStep ? word.readInt32LE() : BYTE - (text[i] as number));
      i += isFourByteStep ? 4 : 1;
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
