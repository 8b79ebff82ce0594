/** Starts a worker from the page's own script, so that the file contains the code only once. */

/** `document.currentScript` is only set while the script first executes. */
const source =
  typeof document === 'undefined' ? undefined : (document.currentScript?.textContent ?? '');

export function startWorker(): Worker {
  const url = URL.createObjectURL(new Blob([source ?? ''], { type: 'text/javascript' }));
  const worker = new Worker(url, { name: 'hermes' });
  URL.revokeObjectURL(url);
  return worker;
}
