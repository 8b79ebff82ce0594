/** Truncates text to `maxLength` characters, ending it with an ellipsis if it was shortened. */
export function cut(text: string, most: number): string {
  return text.length <= most ? text : `${text.slice(0, most - 1)}…`;
}
