/** An anomaly that is not a dependency cycle. */
export interface Finding {
  readonly type: string;
  /** The ID of the key on which the anomaly occurred. */
  readonly key: number;
  /** The transactions that exhibit the anomaly, with the most significant one last. */
  readonly txns: readonly number[];
  /** `micro` is the offending micro-operation, and `other` is the micro-operation that it contradicts, or −1. */
  readonly micro: number;
  readonly other: number;
  /** The ID of the value involved. */
  readonly value: number;
  /** A cycle of versions, in which each precedes the next and the last precedes the first. */
  readonly versions?: readonly number[];
}

/** The maximum number of anomalies of each type to keep. */
const MAX_PER_TYPE = 8;

/** Collects anomalies, counting all of them but keeping only the first few of each type. */
export class Findings<T extends { readonly type: string }> {
  readonly kept: T[] = [];
  readonly counts = new Map<string, number>();

  /** Counts an anomaly. `create` is called only for the first few anomalies of each type, which are kept. */
  add(type: string, create: () => T): void {
    const count = (this.counts.get(type) ?? 0) + 1;
    this.counts.set(type, count);
    if (count <= MAX_PER_TYPE) this.kept.push(create());
  }

  /** Copies the anomalies of the selected types, none of which may have been added yet. */
  addAll(other: Findings<T>, selects: (type: string) => boolean): void {
    this.kept.push(...other.kept.filter(({ type }) => selects(type)));
    for (const [type, count] of other.counts) if (selects(type)) this.counts.set(type, count);
  }
}
