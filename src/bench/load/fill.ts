/** Writes every key once so that reads find a value. Rejected writes are retried. */
import type { Line, Listener } from './line.ts';
import { lineMaker } from './line-of.ts';
import type { LoadOrder } from './order.ts';
import type { Requests } from './requests.ts';

const REST_MS = 20;
/** A rejection is final if no write has succeeded for this long. */
const GIVE_UP_MS = 20_000;
/** The pipeline depth. It can exceed that of the measurement because latency does not matter here. */
const OPEN = 64;

export function fill(order: LoadOrder, requests: Requests): Promise<void> {
  const total = requests.kinds.length;
  let next = 0;
  let done = 0;
  let lastMs = performance.now();
  return new Promise((resolve, reject) => {
    const lines: Line[] = [];
    const end = (): void => {
      for (const line of lines) line.close();
    };
    const ask = (line: Line): void => {
      while (line.up && line.open < OPEN && next < total) line.ask(next, next++);
    };
    /** Retries on the next connection, because this node may be temporarily out of the cluster. */
    const again = (refused: Line, i: number): void => {
      const line = lines[(lines.indexOf(refused) + 1) % lines.length] as Line;
      if (!line.up) return void setTimeout(again, REST_MS, line, i);
      line.ask(i, i);
      line.flush();
    };
    const listener: Listener = {
      // The request's index is passed in place of its scheduled time.
      answered(line, i, error) {
        const now = performance.now();
        if (error !== undefined) {
          if (now - lastMs < GIVE_UP_MS) return void setTimeout(again, REST_MS, line, i);
          end();
          return reject(new Error(`Cannot load the keys: ${error}`));
        }
        lastMs = now;
        if (++done === total) {
          end();
          resolve();
        }
      },
      turned(line) {
        ask(line);
        line.flush();
      },
      lost(_, why) {
        end();
        reject(new Error(`A connection was lost while loading the keys: ${why}`));
      },
    };
    if (total === 0) return resolve();
    const make = lineMaker({ ...order, depth: OPEN }, requests, listener);
    for (const address of order.lines) {
      const line = make();
      lines.push(line);
      line.dial(address, () => listener.turned(line));
    }
  });
}
