/** The root component. It selects the Watch or Check view from the URL fragment, and holds the state that outlives a view. */
import { useCallback, useEffect, useState } from 'preact/hooks';
import { CheckView } from './check/check-view.tsx';
import { useCheck } from './check/use-check.ts';
import { unpackScene } from '../../kv/scene/scene-link.ts';
import { type DroppedFile, useDroppedFile } from './dropped-file.ts';
import type { Scene } from '../../kv/scene/scene.ts';
import { readEmbeddedRecording, loadRecording } from './watch/recorded.ts';
import { WatchView } from './watch/watch-view.tsx';

export function Page() {
  const { isCheckView, link, openings, follow } = useAddress();
  const text = useScene(link, openings);
  const check = useCheck();
  const [story, setStory] = useState<Scene | undefined>(readEmbeddedRecording);
  const handleFile = (file: DroppedFile): void => {
    // The check explains what is wrong with a damaged recording, in place of the previous file's verdict.
    const loading = loadRecording(file).catch(() => undefined);
    void loading.then((scene) => {
      setStory(scene);
      if (scene === undefined) check.begin(file);
      location.hash = scene === undefined ? 'check' : '';
    });
  };
  useDroppedFile(handleFile);
  // The scene of a link takes precedence over an earlier file.
  const shown = text === '' ? story : undefined;
  return (
    <>
      <header class="top">
        <b>hermes</b>
        <nav aria-label="Views">
          <a href={`#${link}`} aria-current={isCheckView ? undefined : 'page'}>
            Watch a store break
          </a>
          <a href="#check" aria-current={isCheckView ? 'page' : undefined}>
            Check a history
          </a>
        </nav>
      </header>
      <main>
        {isCheckView ? (
          <CheckView check={check} onInput={handleFile} />
        ) : (
          text !== undefined && (
            <WatchView
              key={`${openings} ${shown?.recorded?.title}`}
              text={text}
              story={shown}
              onChange={follow}
            />
          )
        )}
      </main>
    </>
  );
}

interface Address {
  readonly isCheckView: boolean;
  /** The URL fragment of the current scene. It is kept while the other view is shown. */
  readonly link: string;
  /** The number of links that have been opened. Each starts its scene again, even if it equals an earlier one. */
  readonly openings: number;
}

/** `follow` puts a scene that the user has changed into the URL, without starting it again. */
function useAddress(): Address & { readonly follow: (link: string) => void } {
  const [address, setAddress] = useState(() => open({ isCheckView: false, link: '', openings: 0 }));
  useEffect(() => {
    const onHashChange = (): void => setAddress(open);
    addEventListener('hashchange', onHashChange);
    return () => removeEventListener('hashchange', onHashChange);
  }, []);
  const follow = useCallback((link: string) => {
    history.replaceState(null, '', `#${link}`);
    setAddress((current) => ({ ...current, link }));
  }, []);
  return { ...address, follow };
}

function open(current: Address): Address {
  const link = location.hash.slice(1);
  if (link === 'check') return { ...current, isCheckView: true };
  return { isCheckView: false, link, openings: current.openings + 1 };
}

/** Returns the scene of the link that was opened last, or undefined while it is being decompressed. */
function useScene(link: string, openings: number): string | undefined {
  const [opened, setOpened] = useState<{ readonly openings: number; readonly text: string }>();
  const isCurrent = opened?.openings === openings;
  useEffect(() => {
    if (isCurrent) return;
    void unpackScene(link)
      .catch(() => link)
      .then((text) => setOpened({ openings, text }));
  }, [link, openings, isCurrent]);
  return isCurrent ? opened.text : undefined;
}
