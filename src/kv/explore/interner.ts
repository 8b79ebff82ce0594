/** Numbers the things of a list from 0, in the order in which their names first come. */
export class Interner<T> {
  readonly #things: T[];
  readonly #ids = new Map<string, number>();

  constructor(things: T[]) {
    this.#things = things;
  }

  /** The number of the thing with this name. If the name is new, `make` makes the thing. */
  of(name: string, make: (id: number) => T): number {
    const known = this.#ids.get(name);
    if (known !== undefined) return known;
    const id = this.#ids.size;
    this.#ids.set(name, id);
    this.#things.push(make(id));
    return id;
  }
}
