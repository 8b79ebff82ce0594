/**
 * Learns a template, which is a pattern of literal text and variable parts (holes), from the text of one event in any
 * format. Each hole is replaced with a unique marker, and the full parser's output shows which field the marker ends up
 * in. This is done twice with different markers to rule out coincidences.
 */
import {
  BACKSLASH,
  BAR,
  CLOSE_LIST,
  COLON,
  DELIMITER,
  MINUS,
  NEWLINE,
  OPEN_LIST,
  QUOTE,
  SEMICOLON,
  fractionEnd,
  isDigit,
  labelEnd,
  stringEnd,
  valueEnd,
} from './characters.ts';
import { LongTimes } from './long-times.ts';
import type { IdAssigner, ScannedEvent } from './scanned.ts';
import {
  FILLED,
  type Field,
  FROM_HOLE,
  type HoleKind,
  LABEL,
  MICROS,
  NEGATIVE,
  NUMBER,
  type Template,
  type TemplatePart,
  TEXT,
} from './templates.ts';
import { Values } from './values.ts';

type Json = Record<string, unknown>;

/** A byte range of an event's text that varies between events, such as a number or a string. */
interface Hole {
  readonly kind: HoleKind;
  readonly from: number;
  readonly to: number;
}

/** The functions and options that template learning needs from the reader of a format. */
export interface FormatParser {
  /** Parses one event with the full parser, or returns undefined if the text is not an event. */
  parse(text: string): Json | undefined;
  scanned(record: Json, idAssigner: IdAssigner): ScannedEvent | undefined;
  /**
   * Whether a transaction's micro-operations are read separately, in which case the whole list is one variable part of
   * the template.
   */
  readonly txns: boolean;
  /**
   * Whether the text is a table row. In a row, the only strings that may vary are identifiers such as `k12`, and a
   * number may be a status code.
   */
  readonly isTable: boolean;
  /** The fields that stay literal text, so that an event in which one differs does not match the template. */
  readonly constants: readonly string[];
}

/**
 * The maximum number of variable parts in a table row for which a template is learned. The row is parsed again for each
 * part, and a row with more parts contains a list and is unlikely to match other rows.
 */
const ROW_HOLES_MAX = 64;

/** Learns the template of `text`, which was parsed as `event`. Returns undefined if there is no reliable template. */
export function learnTemplate(
  text: Buffer,
  event: ScannedEvent,
  parser: FormatParser,
): Template | undefined {
  const candidates = findHoles(text, parser);
  if (candidates === undefined || (parser.isTable && candidates.length > ROW_HOLES_MAX))
    return undefined;
  const variableHoles = candidates.filter(
    (hole) => !parser.isTable || mayChange(text, hole, parser),
  );
  const records = [0, 1].map((round) =>
    parser.parse(substituteMarkers(text, variableHoles, round)),
  );
  const [first, second] = records;
  if (first === undefined || second === undefined) return undefined;
  // Strings that give the event type, the operation or the process stay literal text in the template.
  const literalFields = [first['type'], first['f'], first['process']];
  const constants = parser.constants.map((name) => first[name]);
  const holes = variableHoles.filter(
    (hole) =>
      !constants.includes(marker(hole, 0)) &&
      (hole.kind !== TEXT || !literalFields.includes(marker(hole, 0))),
  );
  const parsedRecords = holes.length < variableHoles.length ? undefined : [first, second];
  const reparsed: (Json | undefined)[] =
    parsedRecords ?? [0, 1].map((round) => parser.parse(substituteMarkers(text, holes, round)));
  if (reparsed.includes(undefined)) return undefined;
  return buildTemplate(text, holes, reparsed as [Json, Json], event, parser);
}

/**
 * Returns whether a number or identifier in a table row may vary within one template. A status code such as 200 or 404
 * determines the outcome, so it must stay literal text, as must any field that is not known to be metadata.
 */
function mayChange(text: Buffer, hole: Hole, { parse }: FormatParser): boolean {
  const { error, fields, ...event } = parse(substituteMarkers(text, [hole], 0)) ?? {};
  const placeholder = String(marker(hole, 0));
  if (event['type'] === undefined || JSON.stringify([error, fields]).includes(placeholder))
    return false;
  if (hole.kind === LABEL) return event['f'] !== placeholder;
  return hole.to - hole.from > 3 || JSON.stringify(event).includes(placeholder);
}

function buildTemplate(
  text: Buffer,
  holes: readonly Hole[],
  records: readonly [Json, Json],
  event: ScannedEvent,
  { scanned }: FormatParser,
): Template | undefined {
  const values = new Values();
  const idAssigner = {
    values,
    longTimes: new LongTimes(),
    key: (key: number | string) => values.id(key),
  };
  const micros = holes.find(({ kind }) => kind === MICROS);
  if (micros !== undefined)
    for (const [round, record] of records.entries()) {
      if (record['value'] !== marker(micros, round)) return undefined;
      record['value'] = null;
    }
  const [scanned1, scanned2] = records.map((record) => scanned(record, idAssigner));
  if (scanned1 === undefined || scanned2 === undefined) return undefined;
  // A string that varies between events may report a timeout, so the template must not copy `timedOut` from this
  // particular event.
  const fixed = { ...event, timedOut: scanned1.timedOut };
  const filledFields = new Set<Field>();
  const steps: TemplatePart[] = [];
  let at = 0;
  for (const hole of holes) {
    const ids = [0, 1].map((round) => values.id(marker(hole, round)));
    const field = hole === micros ? 'micros' : findField(hole, scanned1, scanned2, ids, records);
    if (filledFields.has(field) && field !== 'nowhere' && field !== 'error') return undefined;
    filledFields.add(field);
    steps.push(...text.subarray(at, hole.from), { kind: hole.kind, field });
    at = hole.to;
  }
  steps.push(...text.subarray(at));
  for (const field of FILLED) {
    if (filledFields.has(field)) fixed[field] = FROM_HOLE;
    else if (!Object.is(scanned1[field], scanned2[field])) return undefined;
  }
  if (scanned1.timedOut !== scanned2.timedOut || scanned1.type !== event.type) return undefined;
  // If the index or a time is not a variable part, the template would give every event the same one, so such events are
  // left to the full parser.
  if (!filledFields.has('index') && event.index >= 0) return undefined;
  if (!filledFields.has('time') && !Number.isNaN(event.time)) return undefined;
  if (!filledFields.has('ends') && !Number.isNaN(event.ends)) return undefined;
  return { steps, fixed, lines: steps.filter((step) => step === NEWLINE).length };
}

/**
 * Returns the event field that a variable part of the text fills, by finding where its markers appear after parsing.
 */
function findField(
  hole: Hole,
  scanned1: ScannedEvent,
  scanned2: ScannedEvent,
  [first, second]: readonly number[],
  [{ error }]: readonly [Json, Json],
): Field {
  if (hole.kind === LABEL && scanned1.process === marker(hole, 0)) return 'process';
  const filledField = FILLED.find(
    (field) => scanned1[field] === first && scanned2[field] === second,
  );
  if (filledField !== undefined) return filledField;
  const inError = JSON.stringify(error ?? '').includes(String(marker(hole, 0)));
  return hole.kind === TEXT && inError ? 'error' : 'nowhere';
}

/**
 * Returns a unique placeholder value for a variable part of an event. The two parsing rounds use different
 * placeholders.
 */
function marker({ kind, from }: Hole, round: number): number | string {
  const number = 1_000_000_007 + 500_000_000 * round + from;
  if (kind === LABEL) return `x${number}`;
  if (kind === TEXT) return `some text ${number}`;
  return kind === NEGATIVE ? -number : number;
}

function substituteMarkers(text: Buffer, holes: readonly Hole[], round: number): string {
  let substituted = '';
  let at = 0;
  for (const hole of holes) {
    const placeholder = marker(hole, round);
    substituted +=
      text.toString('utf8', at, hole.from) +
      (hole.kind === TEXT ? `"${placeholder}"` : placeholder);
    at = hole.to;
  }
  return substituted + text.toString('utf8', at);
}

/**
 * Finds the numbers and strings that may vary in an event's text. Returns undefined if the text contains syntax that
 * always needs the full parser.
 */
function findHoles(b: Buffer, { txns, isTable }: FormatParser): Hole[] | undefined {
  const isDelimiter = (c: number | undefined): boolean =>
    DELIMITER[c as number] === 1 || (isTable && c === BAR);
  const holes: Hole[] = [];
  let inWord = false;
  for (let p = 0; p < b.length;) {
    const c = b[p] as number;
    let end = p + 1;
    if ((c === SEMICOLON && !isTable) || c === BACKSLASH) return undefined;
    if (c === QUOTE && !isTable) {
      end = stringEnd(b, p);
      // A field name is followed by a colon. Strings with escapes or a leading colon always need the full parser.
      if (end === 0) return undefined;
      if (b[end] !== COLON) holes.push({ kind: TEXT, from: p, to: end });
    } else if (txns && c === OPEN_LIST && isListOfLists(b, p)) {
      end = valueEnd(b, p);
      if (end === 0) return undefined;
      holes.push({ kind: MICROS, from: p, to: end });
    } else if (isTable && isLabel(b, p)) {
      end = labelEnd(b, p);
      holes.push({ kind: LABEL, from: p, to: end });
    } else if (!inWord && (isDigit(c) || (c === MINUS && isDigit(b[end])))) {
      while (isDigit(b[end])) end++;
      if (!isTable) end = fractionEnd(b, end);
      if (!isDelimiter(b[end])) return undefined;
      holes.push({ kind: c === MINUS ? NEGATIVE : NUMBER, from: p, to: end });
    }
    inWord = !isDelimiter(c) && c !== COLON;
    p = end;
  }
  return holes;
}

function isListOfLists(b: Buffer, from: number): boolean {
  let p = from + 1;
  while (DELIMITER[b[p] as number] === 1 && b[p] !== OPEN_LIST && b[p] !== CLOSE_LIST) p++;
  return b[p] === OPEN_LIST || b[p] === CLOSE_LIST;
}

/** The bytes that can delimit a cell or a JSON string. */
const CELL_DELIMITERS = Buffer.from('",;|\t\r\n');

/**
 * Returns whether an identifier such as `k12` starts at `from`, fills a whole cell or string, and is not a field name.
 */
function isLabel(b: Buffer, from: number): boolean {
  if (!CELL_DELIMITERS.includes(b[from - 1] ?? NEWLINE)) return false;
  const to = labelEnd(b, from);
  return to > 0 && CELL_DELIMITERS.includes(b[to] ?? 0) && !/^"\s*:/.test(b.toString('latin1', to));
}
