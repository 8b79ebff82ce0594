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

export function works(
  group: Finding['group'],
  name: string,
  says: string,
  needed = false,
): Finding {
  return { group, name, works: true, needed, says };
}

export function fails(
  group: Finding['group'],
  name: string,
  says: string,
  mend: string,
  needed = false,
): Finding {
  return { group, name, works: false, needed, says, mend };
}
