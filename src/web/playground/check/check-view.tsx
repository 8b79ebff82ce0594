/** Check: a history is dropped, pasted or chosen, judged in a worker, and shown as the reports show it. */
import { useEffect, useRef, useState } from 'preact/hooks';
import { count } from '../../../base/figures.ts';
import type { Given } from '../given.ts';
import { EXAMPLES } from './examples.ts';
import { ReportFrame } from './report-frame.tsx';
import { type Check, type Standing, useCheck } from './use-check.ts';

interface CheckProps {
  /** What was dropped or pasted; undefined: nothing yet. */
  readonly given: Given | undefined;
  onGive(given: Given): void;
}

export function CheckView({ given, onGive }: CheckProps) {
  const check = useCheck();
  const [flags, setFlags] = useState('');
  const judge = (name: string, file: Blob, how = flags): void =>
    check.begin({ name, file, flags: how });
  const judgeRef = useRef(judge);
  useEffect(() => {
    judgeRef.current = judge;
  });
  useEffect(() => {
    if (given !== undefined) judgeRef.current(given.name, given.file);
  }, [given]);
  const { standing } = check;
  return (
    <>
      <section class={standing.is === 'idle' ? 'drop' : 'drop small'} aria-label="A history">
        {standing.is === 'idle' && (
          <>
            <h1>Did any client get a wrong answer?</h1>
            <p>
              Drop a recorded history here, or paste it: what clients of a database asked, when, and
              what they were told. Hermes says whether any order of the operations explains the
              answers, and shows the few that none does.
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
                if (file !== undefined) onGive({ name: file.name, file });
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
                if (key === 'Enter' && standing.is !== 'idle')
                  judge(standing.asked.name, standing.asked.file);
              }}
            />
          </label>
        </div>
        <p class="soft">
          Jepsen, Elle, Porcupine, Maelstrom, JSON, CSV; gzipped too.{' '}
          <b>Nothing is sent anywhere</b>: this page may not open a connection, and works without a
          network.
        </p>
        <Examples
          onChoose={({ name, text, flags: how }) => {
            setFlags(how);
            judge(name, new Blob([text]), how);
          }}
        />
      </section>
      <div aria-live="polite">
        <Progress check={check} />
      </div>
      {standing.is === 'done' && <Report standing={standing} />}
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

/** What is said while a check is under way, and when it came to nothing. */
function Progress({ check: { standing, stop } }: { readonly check: Check }) {
  switch (standing.is) {
    case 'idle':
    case 'done':
      return null;
    case 'refused':
      return (
        <p class="refused" role="alert">
          <b>{standing.message}</b> {standing.hint}
        </p>
      );
    case 'drawing':
      return (
        <p>
          <b>{standing.judged.words}</b>. Drawing it…
        </p>
      );
    case 'busy': {
      const { text, part } = howFar(standing);
      return (
        <p class="row">
          <progress value={part} aria-label={`Checking ${standing.asked.name}`} />
          <span>{text}</span>
          <button type="button" onClick={stop}>
            Stop
          </button>
        </p>
      );
    }
  }
}

function howFar({ asked, progress }: Extract<Standing, { is: 'busy' }>): {
  text: string;
  part?: number;
} {
  const { read, done = 0, of = 0 } = progress ?? {};
  if (read !== undefined && read < 1) return { text: `reading ${asked.name}`, part: read };
  return of > 1
    ? { text: `judged ${count(done)} of ${count(of)} keys`, part: done / of }
    : { text: `judging ${asked.name}` };
}

function Report({ standing }: { readonly standing: Extract<Standing, { is: 'done' }> }) {
  const { html, took, asked } = standing;
  return (
    <>
      <p class="soft row">
        <span>Judged and drawn in {took}.</span>
        <a
          href={`data:text/html;charset=utf-8,${encodeURIComponent(html)}`}
          download={besides(asked.name)}
        >
          Save this report
        </a>
      </p>
      <ReportFrame html={html} />
    </>
  );
}

/** `mine.jsonl.gz` → `mine.check.html`, as `hermes check` names the page beside a history. */
function besides(name: string): string {
  return `${name.replace(/(\.(jsonl|json|edn|log|csv|tsv|txt))?(\.gz)?$/, '')}.check.html`;
}
