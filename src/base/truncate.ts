/** Truncates text to `maxLength` characters, ending it with an ellipsis if it was shortened. */
export function truncate(text: string, maxLength: number): string {
  return text.length <= maxLength ? text : `${text.slice(0, maxLength - 1)}…`;
}
