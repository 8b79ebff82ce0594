/** Divides a SQL workload into sections. A heading is also a comment, so its spelling and position decide which it is. */
import type { Heading, Item, MetaCommand } from './scanner.ts';
import { scriptError, type Statement } from './statement.ts';
import { BEGIN, END } from './statement-kinds.ts';

export interface Section {
  readonly kind: string;
  /** Whether a transaction has the heading `-- script`. */
  readonly isScript: boolean;
  readonly name: string;
  readonly line: number;
  readonly items: (Statement | MetaCommand)[];
}

export const EXAMPLE = 'hermes new workload example.sql writes an example.';

export function splitSections(file: string, items: readonly Item[]): Section[] {
  const sections: Section[] = [];
  for (const [index, item] of items.entries()) {
    const section = sections.at(-1);
    if (item.type === 'heading') {
      if (section === undefined || startsSection(file, section, items, index))
        sections.push({
          kind: getKind(item),
          isScript: item.keyword === 'script',
          name: item.name,
          line: item.line,
          items: [],
        });
    } else if (section !== undefined) section.items.push(item);
    else
      throw scriptError(
        file,
        item.line,
        'expected "-- setup", "-- transaction NAME", "-- script NAME" or "-- invariant NAME" before this line',
        EXAMPLE,
      );
  }
  return sections;
}

function getKind({ keyword }: Heading): string {
  return keyword.toLowerCase().replace('-', '').replace('script', 'transaction');
}

/** Throws a `WorkloadError` if the spelling and the position of the heading at this index disagree. */
function startsSection(
  file: string,
  current: Section,
  items: readonly Item[],
  index: number,
): boolean {
  const heading = items[index] as Heading;
  const kind = getKind(heading);
  const isEmpty = current.kind !== 'setup' && !current.items.some(({ type }) => type === 'sql');
  const isInside = isInsideBlock(current, items.slice(index));
  // A file that writes its headings in lower case uses capitals for prose.
  const isProse =
    /[A-Z]/.test(heading.keyword) &&
    items.some(
      (item) => item.type === 'heading' && /^[a-z]+$/.test(item.keyword) && getKind(item) === kind,
    );
  if (!isInside && (!isProse || (kind === 'setup' && current.kind === kind))) return true;
  if (isProse && (isEmpty || isInside) && !heading.endsStatement) return false;
  throw scriptError(
    file,
    heading.line,
    'this line could be a comment or the start of a section',
    isInside
      ? 'Reword the comment, or end the open block before it.'
      : 'Reword the comment, or write it in lower case to start a section.',
  );
}

/** Returns whether the section has left an `\if` open, or a BEGIN whose COMMIT follows. */
function isInsideBlock({ kind, items }: Section, following: readonly Item[]): boolean {
  const isControl = (item: Item): item is Statement =>
    item.type === 'sql' && (BEGIN.test(item.code) || END.test(item.code));
  const count = (name: string, list: readonly Item[]): number =>
    list.filter((item) => item.type === 'meta' && item.name === name).length;
  const leavesIf = (list: readonly Item[]): number => count('if', list) - count('endif', list);
  return (
    kind === 'transaction' &&
    ((leavesIf(items) > 0 && leavesIf(following) < 0) ||
      (BEGIN.test(items.findLast(isControl)?.code ?? '') &&
        END.test(following.find(isControl)?.code ?? '')))
  );
}
