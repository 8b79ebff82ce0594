/** The browser substitute for `base/fold.ts`. The browser wraps lines itself, so a command needs no backslashes. */
export function isCommand(): boolean {
  return false;
}

export function fold(text: string): string {
  return text;
}
