/** The script of the page, once more: what a worker runs, so that the file holds everything once. */

/** Only while a script runs for the first time does a browser say which one it is. */
const source =
  typeof document === 'undefined' ? undefined : (document.currentScript?.textContent ?? '');

export function startWorker(): Worker {
  const url = URL.createObjectURL(new Blob([source ?? ''], { type: 'text/javascript' }));
  const worker = new Worker(url, { name: 'hermes' });
  URL.revokeObjectURL(url);
  return worker;
}
