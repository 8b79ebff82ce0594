/** The state of a check, as the view shows it. */
import { useRef, useState } from 'preact/hooks';
import { duration } from '../../../base/figures.ts';
import type { CheckProgress } from '../../../checkers/linearizable.ts';
import type { Asked, Judged } from './judge-file.ts';
import type { Answer } from './worker.ts';

export type Standing =
  | { readonly is: 'idle' }
  | { readonly is: 'busy'; readonly asked: Asked; readonly progress?: CheckProgress }
  | { readonly is: 'drawing'; readonly asked: Asked; readonly judged: Judged }
  | { readonly is: 'done'; readonly asked: Asked; readonly html: string; readonly took: string }
  | {
      readonly is: 'refused';
      readonly asked: Asked;
      readonly message: string;
      readonly hint: string | undefined;
    };

export interface Check {
  readonly standing: Standing;
  begin(asked: Asked): void;
  /** Cancels the check by terminating its worker. */
  stop(): void;
}

export function useCheck(): Check {
  const [standing, setStanding] = useState<Standing>({ is: 'idle' });
  const workerRef = useRef<Worker>(undefined);
  const stop = (): void => {
    workerRef.current?.terminate();
    workerRef.current = undefined;
    setStanding({ is: 'idle' });
  };
  const begin = (asked: Asked): void => {
    stop();
    const began = performance.now();
    const own = startWorker();
    workerRef.current = own;
    setStanding({ is: 'busy', asked });
    own.addEventListener('message', ({ data }: MessageEvent<Answer>) =>
      setStanding(after(data, asked, began)),
    );
    own.addEventListener('error', ({ message }) =>
      setStanding({ is: 'refused', asked, message, hint: 'The check stopped unexpectedly.' }),
    );
    own.postMessage(asked);
  };
  return { standing, begin, stop };
}

function after(answer: Answer, asked: Asked, began: number): Standing {
  switch (answer.type) {
    case 'progress':
      return { is: 'busy', asked, progress: answer.progress };
    case 'judged':
      return { is: 'drawing', asked, judged: answer.judged };
    case 'page':
      return { is: 'done', asked, html: answer.html, took: duration(performance.now() - began) };
    case 'refused':
      return { is: 'refused', asked, message: answer.message, hint: answer.hint };
  }
}

/** `document.currentScript` is only set while the script first executes. */
const pageScript =
  typeof document === 'undefined' ? undefined : (document.currentScript?.textContent ?? '');

/** Starts a worker from the page's own script, so that the file contains the code only once. */
function startWorker(): Worker {
  const url = URL.createObjectURL(new Blob([pageScript ?? ''], { type: 'text/javascript' }));
  const worker = new Worker(url, { name: 'hermes' });
  URL.revokeObjectURL(url);
  return worker;
}
