/** Finds in a guest's console the reason why it stopped. */

/** The guest's first process prints this and an exit code before it reboots. */
export const PROGRAM_EXIT = "the guest's program exited with code";

/** Returns the lines of a console, without the one with which every reboot ends. */
export function consoleLines(console: string): string[] {
  return console.split('\n').filter((line) => line.trim() !== '' && !/\] reboot: /.test(line));
}

/** Returns a clause that says why the guest stopped, or undefined if the console does not show it. */
export function explainConsole(console: string, memoryMb: number): string | undefined {
  if (/out of memory|deadlocked on memory|unpacking failed|No space left/i.test(console))
    return `the guest ran out of its ${memoryMb} MB of memory (raise --memory)`;
  const lines = consoleLines(console);
  const exit = lines.findLastIndex((line) => line.startsWith(PROGRAM_EXIT));
  if (exit === -1) {
    const [, panic] = /Kernel panic - not syncing: (.*)/.exec(console) ?? [];
    return panic && `the guest's kernel panicked: ${panic}`;
  }
  // Node prints the stack and its own version after the message of an exception.
  const output = lines.slice(0, exit).filter((line) => !/^\[ *\d+\.\d+\]/.test(line));
  const cause = output.findLast((line) => /^\w*Error\b/.test(line)) ?? output.at(-1);
  return cause === undefined ? lines[exit] : `${lines[exit]}: ${cause}`;
}
