/**
 * An inventory. An order removes the requested number of items, or is rejected if too few are in stock. With
 * `careless`, an order waits between checking the stock and decrementing it, so concurrent orders can oversell.
 */
import { setTimeout as sleep } from 'node:timers/promises';

export class Stock {
  #goods: number;
  #orders = 0;
  readonly #careless: boolean;

  constructor(goods: number, { careless = false } = {}) {
    this.#goods = goods;
    this.#careless = careless;
  }

  /** Returns the order number, or undefined if too few items are in stock. */
  async order(quantity: number): Promise<number | undefined> {
    const available = this.#goods;
    if (this.#careless) await sleep(1);
    if (available < quantity) return undefined;
    this.#goods -= quantity;
    return ++this.#orders;
  }

  async read(): Promise<number> {
    await sleep(1);
    return this.#goods;
  }
}
