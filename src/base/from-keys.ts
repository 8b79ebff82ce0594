/** Builds an object with one property for each name. */
export function fromKeys<N extends string, T>(
  names: readonly N[],
  value: (name: N) => T,
): Readonly<Record<N, T>> {
  return Object.fromEntries(names.map((name) => [name, value(name)])) as Record<N, T>;
}
