/** The result of one check of `hermes doctor`. */
export interface Finding {
  readonly group: 'machine' | 'clusters' | 'faults' | 'hosts' | 'programs';
  /** A short, stable name. Scripts read it from the `--json` output. */
  readonly name: string;
  readonly works: boolean;
  /** Whether every cluster requires this feature. */
  readonly needed: boolean;
  /** A short description of what was observed. */
  readonly says: string;
  /** A one-sentence suggestion for fixing the problem. */
  readonly mend?: string;
}

export function passed(
  group: Finding['group'],
  name: string,
  description: string,
  needed = false,
): Finding {
  return { group, name, works: true, needed, says: description };
}

export function failed(
  group: Finding['group'],
  name: string,
  description: string,
  fix: string,
  needed = false,
): Finding {
  return { group, name, works: false, needed, says: description, mend: fix };
}
