/** Estimates how many values a parser would allocate for a text in any format, without parsing it. */

const OTHER = 0;
const SPACE = 1;
const SEPARATOR = 2;
const OPENING = 3;
const CLASSES = new Uint8Array(256);
for (const c of Buffer.from(' \r\n')) CLASSES[c] = SPACE;
for (const c of Buffer.from(',;|\t')) CLASSES[c] = SEPARATOR;
for (const c of Buffer.from('[{(')) CLASSES[c] = OPENING;

/** The smallest number of distinct words, such as field names and event types, in text that contains events. */
const EVENT_WORDS_MIN = 3;
/** The number of words that are examined in each block. */
const SAMPLED_WORDS = 1000;

export class ValueCounter {
  values = 0;
  lists = 0;

  /**
   * Adds a block of text. A history that is parsed at once yields no event before its end, so the counts restart at a
   * block whose words suggest that it contains events.
   */
  add(block: Buffer): void {
    if (mayContainEvents(block)) {
      this.values = this.lists = 0;
      return;
    }
    for (let at = 0, previous = SPACE; at < block.length; at++) {
      const current = CLASSES[block[at] as number] as number;
      if (current === OPENING) this.lists++;
      else if (current === SEPARATOR || (current === SPACE && previous === OTHER)) this.values++;
      previous = current;
    }
  }
}

function mayContainEvents(block: Buffer): boolean {
  const words = new Set<string>();
  let sampled = 0;
  for (const [word] of block.toString('latin1').matchAll(/[a-z]{2,32}/gi))
    if (words.add(word).size >= EVENT_WORDS_MIN || ++sampled === SAMPLED_WORDS) break;
  return words.size >= EVENT_WORDS_MIN;
}
