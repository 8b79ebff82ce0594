/** The root component. It selects the Watch or Check view from the URL fragment, and holds the state that outlives a view. */
import { useEffect, useState } from 'preact/hooks';
import { CheckView } from './check/check-view.tsx';
import { useCheck } from './check/use-check.ts';
import { unpackScene } from '../../kv/scene/scene-link.ts';
import { type DroppedFile, useDroppedFile } from './dropped-file.ts';
import type { Scene } from '../../kv/scene/scene.ts';
import { readEmbeddedRecording, loadRecording } from './watch/recorded.ts';
import { WatchView } from './watch/watch-view.tsx';

export function Page() {
  const [address, setAddress] = useState(location.hash.slice(1));
  useEffect(() => {
    const onHashChange = (): void => setAddress(location.hash.slice(1));
    addEventListener('hashchange', onHashChange);
    return () => removeEventListener('hashchange', onHashChange);
  }, []);
  const isCheckView = address === 'check';
  const text = useScene(address);
  const check = useCheck();
  const [story, setStory] = useState<Scene | undefined>(readEmbeddedRecording);
  const handleFile = (file: DroppedFile): void => {
    void loadRecording(file).then((scene) => {
      setStory(scene);
      if (scene === undefined) check.begin(file);
      location.hash = scene === undefined ? 'check' : '';
    });
  };
  useDroppedFile(handleFile);
  // The scene of a link takes precedence over an earlier file.
  const shown = address === '' ? story : undefined;
  return (
    <>
      <header class="top">
        <b>hermes</b>
        <nav aria-label="Views">
          <a href="#" aria-current={isCheckView ? undefined : 'page'}>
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
            <WatchView key={shown?.recorded?.title ?? text} text={text} story={shown} />
          )
        )}
      </main>
    </>
  );
}

/** Returns the scene in a URL fragment, or undefined while it is being decompressed. */
function useScene(address: string): string | undefined {
  const [text, setText] = useState<{ readonly of: string; readonly is: string }>();
  useEffect(() => {
    unpackScene(address).then(
      (is) => setText({ of: address, is }),
      () => setText({ of: address, is: address }),
    );
  }, [address]);
  if (!address.startsWith('z=')) return address;
  return text?.of === address ? text.is : undefined;
}
