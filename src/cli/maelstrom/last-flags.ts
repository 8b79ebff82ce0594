/** Lets the last occurrence of a repeated flag win, as in Maelstrom. oclif would reject the repetition. */

interface Known {
  readonly type: string;
  readonly char?: string;
  readonly multiple?: boolean;
}

/**
 * Removes all but the last occurrence of each single-valued flag. Arguments after `--` belong to the node and are kept.
 */
export function lastOfEach(
  words: readonly string[],
  flags: Readonly<Record<string, Known>>,
): string[] {
  const single = Object.entries(flags).filter(
    ([, f]) => f.type === 'option' && f.multiple !== true,
  );
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const units: { name: string | undefined; words: readonly string[] }[] = [];
  for (let i = 0; i < end;) {
    const [word = ''] = words.slice(i, end);
    const [typed = '', value] = word.split('=', 2);
    const name = single.find(
      ([long, { char }]) => typed === `--${long}` || typed === `-${char}`,
    )?.[0];
    const length = name !== undefined && value === undefined ? 2 : 1;
    units.push({ name, words: words.slice(i, Math.min(end, i + length)) });
    i += length;
  }
  const last = new Map(units.map(({ name }, i) => [name, i]));
  const kept = units.filter(({ name }, i) => name === undefined || last.get(name) === i);
  return [...kept.flatMap((unit) => unit.words), ...words.slice(end)];
}
