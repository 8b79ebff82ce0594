/** Matches control characters. An untrusted file must not be able to send escape sequences to the terminal. */

const CONTROL = /[^\P{Cc}\n\t]/gu;
/** Matches control characters other than the escape that starts a color code. */
const CONTROL_EXCEPT_COLORS = /[^\P{Cc}\n\t](?!\[[\d;]*m)/gu;

/** Replaces control characters other than newline and tab with U+FFFD. Color codes are kept if `keepColors` is set. */
export function printable(text: string, keepColors = false): string {
  return text.replaceAll(keepColors ? CONTROL_EXCEPT_COLORS : CONTROL, '\uFFFD');
}
