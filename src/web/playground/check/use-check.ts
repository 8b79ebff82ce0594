/** The state of a check, as the view shows it. */
import { useRef, useState } from 'preact/hooks';
import { duration } from '../../../base/format.ts';
import type { CheckProgress } from '../../../checkers/linearizable.ts';
import type { DroppedFile } from '../dropped-file.ts';
import type { CheckRequest, VerdictSummary } from './check-file.ts';
import type { WorkerMessage } from './worker.ts';

export type CheckState =
  | { readonly is: 'idle' }
  /** The flags have changed, and the check starts again once the user pauses. */
  | { readonly is: 'edited'; readonly request: CheckRequest }
  | { readonly is: 'busy'; readonly request: CheckRequest; readonly progress?: CheckProgress }
  | { readonly is: 'drawing'; readonly request: CheckRequest; readonly verdict: VerdictSummary }
  | {
      readonly is: 'done';
      readonly request: CheckRequest;
      readonly html: string;
      readonly took: string;
    }
  | {
      readonly is: 'refused';
      readonly request: CheckRequest;
      readonly message: string;
      readonly hint: string | undefined;
    };

export interface Check {
  readonly state: CheckState;
  /** The text of the flags. Those that the user has typed apply to the current file and to every later one. */
  readonly flags: string;
  setFlags(flags: string): void;
  /** `flags` replace the current ones, but only for this file. */
  begin(file: DroppedFile, flags?: string): void;
  /** Cancels the check by terminating its worker. */
  stop(): void;
}

const TYPING_PAUSE_MS = 600;

export function useCheck(): Check {
  const [state, setState] = useState<CheckState>({ is: 'idle' });
  const [flags, setFlagsState] = useState('');
  // A file is read before it is checked, and must get the flags of that later moment.
  const typedFlagsRef = useRef(flags);
  const workerRef = useRef<Worker>(undefined);
  const timerRef = useRef<ReturnType<typeof setTimeout>>(undefined);
  const stop = (): void => {
    clearTimeout(timerRef.current);
    workerRef.current?.terminate();
    workerRef.current = undefined;
    setState({ is: 'idle' });
  };
  const setFlags = (text: string): void => {
    setFlagsState((typedFlagsRef.current = text));
    if (state.is === 'idle') return;
    stop();
    setState({ is: 'edited', request: state.request });
    timerRef.current = setTimeout(() => begin(state.request), TYPING_PAUSE_MS);
  };
  const begin = ({ name, file }: DroppedFile, text = typedFlagsRef.current): void => {
    stop();
    setFlagsState(text);
    const request = { name, file, flags: text };
    const startedAt = performance.now();
    const worker = startWorker();
    workerRef.current = worker;
    setState({ is: 'busy', request });
    worker.addEventListener('message', ({ data }: MessageEvent<WorkerMessage>) =>
      setState(nextState(data, request, startedAt)),
    );
    worker.addEventListener('error', ({ message }) =>
      setState({ is: 'refused', request, message, hint: 'The check stopped unexpectedly.' }),
    );
    worker.postMessage(request);
  };
  return { state, flags, setFlags, begin, stop };
}

function nextState(message: WorkerMessage, request: CheckRequest, startedAt: number): CheckState {
  switch (message.type) {
    case 'progress':
      return { is: 'busy', request, progress: message.progress };
    case 'verdict':
      return { is: 'drawing', request, verdict: message.verdict };
    case 'page':
      return {
        is: 'done',
        request,
        html: message.html,
        took: duration(performance.now() - startedAt),
      };
    case 'refused':
      return { is: 'refused', request, message: message.message, hint: message.hint };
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
