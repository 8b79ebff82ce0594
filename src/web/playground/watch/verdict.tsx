/** Shows the verdict on the responses so far. */
import { useEffect, useState } from 'preact/hooks';
import { capitalize } from '../../../base/format.ts';
import { packScene } from '../../../kv/scene/scene-link.ts';
import { formatScene } from '../../../kv/scene/scene.ts';
import type { Play } from './use-playback.ts';

export function Verdict({ play }: { readonly play: Play }) {
  const { stage, at } = play;
  const { anomaly, violation } = stage;
  const mode = stage.protocol.modes.find(({ name }) => name === stage.scene.mode);
  if (anomaly !== undefined && at >= anomaly.frame)
    return (
      <div class="verdict bad-news" role="alert">
        <h2>
          <span class="bad">✘</span>{' '}
          {stage.scene.recorded === undefined
            ? 'A client observed a violation'
            : 'The violation occurs here'}
        </h2>
        <p>{capitalize(anomaly.why)}</p>
        {mode !== undefined && !mode.promises.includes('linearizable') && (
          <p class="soft">
            These reads guarantee only {mode.promises.join(', ').replaceAll('-', ' ')}.
          </p>
        )}
        <Reproduce play={play} />
      </div>
    );
  if (stage.scene.recorded !== undefined && anomaly === undefined) return null;
  const brokenInvariant =
    violation !== undefined && at >= violation.frame ? violation.text : undefined;
  return (
    <div class="verdict">
      <h2>
        <span class="good">✔</span> No violation so far
      </h2>
      {brokenInvariant !== undefined && (
        <p class="soft">No client has noticed yet, but {brokenInvariant}.</p>
      )}
    </div>
  );
}

/** Offers a link and a command that reproduce the scene. */
function Reproduce({ play }: { readonly play: Play }) {
  const [copied, setCopied] = useState(false);
  const [packed, setPacked] = useState('');
  const text = formatScene(play.stage.scene);
  useEffect(() => void packScene(text).then(setPacked), [text]);
  const line = play.stage.scene.recorded?.again ?? `hermes replay '${packed}'`;
  return (
    <>
      <p class="row">
        <button type="button" onClick={() => play.seek(0)}>
          Restart
        </button>
        <button
          type="button"
          onClick={() => {
            void navigator.clipboard.writeText(location.href).then(() => setCopied(true));
          }}
        >
          {copied ? 'Copied' : 'Copy the link'}
        </button>
      </p>
      <pre class="line">{line}</pre>
    </>
  );
}
