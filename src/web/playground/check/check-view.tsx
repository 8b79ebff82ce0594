/** The Check view. A dropped, pasted or selected history is checked in a worker and shown as a report. */
import { useEffect, useRef } from 'preact/hooks';
import { count } from '../../../base/format.ts';
import { type DroppedFile, listenForFiles } from '../dropped-file.ts';
import { EXAMPLES } from './examples.ts';
import type { Check, CheckState } from './use-check.ts';

interface CheckProps {
  readonly check: Check;
  onInput(input: DroppedFile): void;
}

export function CheckView({ check, onInput }: CheckProps) {
  const { state, flags, setFlags } = check;
  return (
    <>
      <section class={state.is === 'idle' ? 'drop' : 'drop small'} aria-label="A history">
        {state.is === 'idle' && (
          <>
            <h1>Check a history for consistency violations</h1>
            <p>
              Drop or paste a recorded history: the operations that clients invoked, their timing
              and their results. Hermes checks whether some order of the operations explains the
              results, and if not, shows the operations that conflict.
            </p>
          </>
        )}
        <div class="row">
          <label class="button main">
            Choose a file
            <input
              type="file"
              onChange={({ currentTarget }) => {
                const [file] = currentTarget.files ?? [];
                if (file !== undefined) onInput({ name: file.name, file });
                currentTarget.value = '';
              }}
            />
          </label>
          <label class="flags">
            Flags{' '}
            <input
              value={flags}
              placeholder="--model cas-register --init 0"
              spellcheck={false}
              onInput={({ currentTarget }) => setFlags(currentTarget.value)}
              onKeyDown={({ key }) => {
                if (key === 'Enter' && state.is !== 'idle') check.begin(state.request, flags);
              }}
            />
          </label>
        </div>
        <p class="soft">
          Accepts Jepsen, Elle, Porcupine, Maelstrom, JSON and CSV files, optionally gzipped.{' '}
          <b>Nothing is uploaded</b>: this page cannot make network requests and works offline.
        </p>
        <Examples
          onChoose={({ name, text, flags: own }) =>
            check.begin({ name, file: new Blob([text]) }, own)
          }
        />
      </section>
      <div aria-live="polite">
        <Progress check={check} />
      </div>
      {state.is === 'done' && <Report state={state} onInput={onInput} />}
    </>
  );
}

function Examples({
  onChoose,
}: {
  readonly onChoose: (example: (typeof EXAMPLES)[number]) => void;
}) {
  return (
    <ul class="examples" aria-label="Examples">
      {EXAMPLES.map((example) => (
        <li key={example.name}>
          <button type="button" onClick={() => onChoose(example)}>
            {example.about}
          </button>
        </li>
      ))}
    </ul>
  );
}

/** Shows the progress of a running check, or its error. */
function Progress({ check: { state, stop } }: { readonly check: Check }) {
  switch (state.is) {
    case 'idle':
    case 'done':
      return null;
    case 'edited':
      return <p class="soft">{state.request.name} will be checked with these flags…</p>;
    case 'refused':
      return (
        <p class="refused" role="alert">
          <b>{state.message}</b> {state.hint}
        </p>
      );
    case 'drawing':
      return (
        <p>
          <b>{state.verdict.summary}</b>. Rendering the report…
        </p>
      );
    case 'busy': {
      const { text, part } = describeProgress(state);
      return (
        <p class="row">
          <progress value={part} aria-label={`Checking ${state.request.name}`} />
          <span>{text}</span>
          <button type="button" onClick={stop}>
            Stop
          </button>
        </p>
      );
    }
  }
}

function describeProgress({ request, progress }: Extract<CheckState, { is: 'busy' }>): {
  text: string;
  part?: number;
} {
  const { read, done = 0, of = 0 } = progress ?? {};
  if (read !== undefined && read < 1) return { text: `reading ${request.name}`, part: read };
  return of > 1
    ? { text: `checked ${count(done)} of ${count(of)} keys`, part: done / of }
    : { text: `checking ${request.name}` };
}

interface ReportProps extends Pick<CheckProps, 'onInput'> {
  readonly state: Extract<CheckState, { is: 'done' }>;
}

function Report({ state, onInput }: ReportProps) {
  const { html, took, request } = state;
  return (
    <>
      <p class="soft row">
        <span>Checked and rendered in {took}.</span>
        <a
          href={`data:text/html;charset=utf-8,${encodeURIComponent(html)}`}
          download={reportFileName(request.name)}
        >
          Save this report
        </a>
      </p>
      <ReportFrame html={html} onInput={onInput} />
    </>
  );
}

/** Derives the report's file name as `hermes check` does, such as `mine.check.html` from `mine.jsonl.gz`. */
function reportFileName(name: string): string {
  return `${name.replace(/(\.(jsonl|json|edn|log|csv|tsv|txt))?(\.gz)?$/, '')}.check.html`;
}

/** Shows a report in an iframe that grows to fit its content, so that the page scrolls instead of the frame. */
function ReportFrame({ html, onInput }: { readonly html: string } & Pick<CheckProps, 'onInput'>) {
  const frame = useRef<HTMLIFrameElement>(null);
  useEffect(() => {
    const element = frame.current;
    if (element === null) return undefined;
    let observer: ResizeObserver | undefined;
    const fit = (): void => {
      const root = element.contentDocument?.documentElement;
      if (root !== undefined) element.style.height = `${root.offsetHeight}px`;
    };
    const loaded = (): void => {
      observer?.disconnect();
      observer = new ResizeObserver(fit);
      if (element.contentDocument !== null)
        observer.observe(element.contentDocument.documentElement);
      fit();
    };
    element.addEventListener('load', loaded);
    return () => {
      element.removeEventListener('load', loaded);
      observer?.disconnect();
    };
  }, []);
  const listen = (): void => {
    const inner = frame.current?.contentWindow;
    if (inner) listenForFiles(inner, onInput);
  };
  return <iframe ref={frame} class="report" title="Check report" srcdoc={html} onLoad={listen} />;
}
