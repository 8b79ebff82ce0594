/** The input and the result that all forms of `hermes replay` share. */
import type { Verdict } from '../../checkers/verdict.ts';

/** The parsed flags of the command, and its output. */
export interface ReplayOptions {
  readonly run: string | undefined;
  readonly store: string;
  readonly trace: boolean;
  readonly shellAt: number | undefined;
  readonly rules: 'ours' | 'published' | undefined;
  readonly tries: number | undefined;
  readonly against: string | undefined;
  readonly knownSignatures: readonly string[];
  readonly yes: boolean;
  readonly target: string | undefined;
  readonly protocol: string;
  readonly runtime: string;
  readonly verbose: boolean;
  /** Whether progress is suppressed. */
  readonly silent: boolean;
  /** Prints the result on stdout. */
  readonly print: (text: string) => void;
  /** Prints a line on stderr. */
  readonly note: (line: string) => void;
}

export interface Replayed {
  /** The verdict that determines the exit code. */
  readonly valid: Verdict['valid'];
  /** The output of `--json`. */
  readonly document: object;
}
