/** Extracts a history of any format from Markdown fences. */
import { mayHoldEvents } from './sniff.ts';

const FENCE = /^[ \t]*(?:```+[^`\n]*|~~~+[ \w]*\r?)$/m;

export function hasFence(prefix: string): boolean {
  return prefix.includes('\n') && FENCE.test(prefix);
}

/**
 * Blanks everything but the fenced blocks that hold events, which keeps the line numbers. If the text outside the fences
 * may hold events too, only the fences are blanked.
 */
export function removeFences(text: string): string {
  const parts = text.split(new RegExp(FENCE, 'm'));
  const isHistory = parts.map(mayHoldEvents);
  const hasOnlyBlocks = isHistory.includes(true) && isHistory.every((is, i) => !is || i % 2 === 1);
  return parts
    .map((part, i) => (isHistory[i] || !hasOnlyBlocks ? part : part.replaceAll(/[^\n]/g, '')))
    .join('');
}
