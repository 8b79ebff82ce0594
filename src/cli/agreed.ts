/** A question with yes or no on the terminal. */
import { createInterface } from 'node:readline/promises';

/** Asks it. Only `y` and `yes` mean yes. Undefined: there is no terminal to ask on. */
export async function agreed(question: string): Promise<boolean | undefined> {
  if (!process.stdin.isTTY || !process.stderr.isTTY) return undefined;
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^y(es)?$/i.test((await lines.question(question)).trim());
  } finally {
    lines.close();
  }
}
