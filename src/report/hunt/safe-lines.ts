/** Formats lines whose text comes from the system under test. */
import { printable } from '../../base/printable.ts';
import { labelled, type Line } from '../text.ts';

export function formatLines(lines: readonly Line[]): string[] {
  return lines.flatMap(([label, text]) => labelled([label, singleLine(text)]));
}

/** Neutralizes control characters and line breaks, with which a log message could imitate a line of hermes. */
export function singleLine(text: string): string {
  return printable(text.replaceAll(/\r?\n|\t/g, ' '));
}
