/** What a stranger's file holds must not steer a terminal. */

const CONTROL = /[^\P{Cc}\n\t]/gu;
/** The same, but for the escape with which a colour begins. */
const BUT_COLOURS = /[^\P{Cc}\n\t](?!\[[\d;]*m)/gu;

/** The text with � for each control character, but for ends of lines and tabs; `colours` stay, too. */
export function printable(text: string, colours = false): string {
  return text.replaceAll(colours ? BUT_COLOURS : CONTROL, '\uFFFD');
}
