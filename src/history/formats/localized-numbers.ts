/** A cell whose separator may be a thousands separator, and its line. */
interface AmbiguousCell {
  readonly cell: string;
  readonly at: number;
  readonly isTime: boolean;
}

/**
 * Parses localized numbers, with decimal commas and thousands separators. The role of a separator may only become clear
 * from other cells, and until then it is treated as a decimal separator.
 */
export class LocalizedNumbers {
  /** The decimal separator that the cell separator implies, if any. */
  readonly #comma: ',' | '.' | undefined;
  /** The characters that have been seen as decimal separators and as thousands separators. */
  readonly #decimalMarks = new Set<string>();
  readonly #thousands = new Set<string>();
  /** The ambiguous cells, keyed by their separator. */
  readonly #ambiguous = new Map<string, AmbiguousCell>();

  /** `separator` is the cell separator. A semicolon implies that commas are decimal separators. */
  constructor(separator: string) {
    this.#comma = separator === ';' ? ',' : separator === ',' ? '.' : undefined;
  }

  /**
   * Rewrites a number in plain notation and returns anything else unchanged. `at` is its line. Times often have exactly
   * three decimals.
   */
  normalize(cell: string, at: number, isTime: boolean): string {
    const text = cell.replaceAll(/(?<=\d)[ \u00A0\u202F'’](?=\d{3}(?!\d))/g, '');
    const [, thousands] = GROUPED.exec(text) ?? [];
    if (thousands !== undefined) {
      this.#thousands.add(thousands);
      return text.replaceAll(thousands, '').replace(',', '.');
    }
    const [, mark] = FRACTION.exec(text) ?? [];
    if (mark === undefined) return text;
    if (/^[-+]?[1-9]\d{0,2}[.,]\d{3}$/.test(text)) {
      if (mark === ',' && this.#comma === '.') return text.replace(',', '');
      if (mark === '.' || this.#comma === undefined)
        this.#ambiguous.set(mark, { cell, at, isTime });
    } else this.#decimalMarks.add(mark);
    return text.replace(mark, '.');
  }

  /** A cell that could be either a grouped integer or a fraction, with an explanation, if there is one. */
  get ambiguity(): { readonly why: string; readonly at: number } | undefined {
    for (const [mark, { cell, at, isTime }] of this.#ambiguous) {
      const other = mark === ',' ? '.' : ',';
      const alike = this.#thousands.has(mark);
      const point =
        mark === '.' && (isTime || this.#comma !== ',') && !this.#decimalMarks.has(other);
      if (!alike && (this.#decimalMarks.has(mark) || point)) continue;
      const since = alike
        ? ', as other cells do'
        : this.#decimalMarks.has(other)
          ? `, because other cells use a decimal ${other === ',' ? 'comma' : 'point'}`
          : ' or a decimal separator';
      const why = `"${cell}" may contain a thousands separator${since}. Save the table without thousands separators.`;
      return { why, at };
    }
    return undefined;
  }
}

/** Matches numbers such as `1.250.000` or `1,250.5`, in which the first separator must group thousands. */
const GROUPED = /^[-+]?\d{1,3}([.,])\d{3}(?:(?:\1\d{3})+(?:[.,]\d+)?|(?!\1)[.,]\d+)$/;
const FRACTION = /^[-+]?\d+([.,])\d+(?:e[-+]?\d+)?$/i;

/** Matches numbers such as `1,250` or `1 250 000`, which cannot be fractions in a table with decimal points. */
export const THOUSANDS = /^[-+]?[1-9]\d{0,2}([, \u00A0\u202F'’])\d{3}(?:\1\d{3})*$/;
