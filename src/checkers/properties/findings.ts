/** Collects the anomalies of a check. One bug can cause an anomaly in every read, so only the first few are explained. */
import { given } from '../../base/given.ts';
import type { Call } from '../calls.ts';
import type { Anomaly } from '../verdict.ts';
import type { Calls } from './property.ts';

/** The maximum number of anomalies to verify and report. The metrics also count the anomalies beyond this limit. */
export const REPORTED_MAX = 20;

/** The maximum number of anomalies of one form, so that a frequent bug does not hide a rare one. */
const FORM_MAX = 4;

export class Findings {
  readonly anomalies: Anomaly[] = [];
  readonly #counts = new Map<string, number>();
  readonly #calls: Calls;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Counts an anomaly whose last operation is `last`. `explain` is called at once if the anomaly is to be reported. */
  add(type: string, last: Call, explain: () => Anomaly, form?: string): void {
    this.#counts.set(type, this.count(type) + 1);
    if (this.anomalies.length >= REPORTED_MAX) return;
    const isAlike = (each: Anomaly): boolean => each.type === type && each.form === form;
    if (form !== undefined && this.anomalies.filter(isAlike).length >= FORM_MAX) return;
    if (this.#calls.isRefutable?.(type, last) !== true)
      this.anomalies.push({ ...explain(), ...given({ form }) });
  }

  count(type: string): number {
    return this.#counts.get(type) ?? 0;
  }
}
