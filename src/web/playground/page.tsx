/** The root component, which selects the Watch or Check view from the URL fragment. */
import { useEffect, useState } from 'preact/hooks';
import { CheckView } from './check/check-view.tsx';
import { unpackScene } from '../../kv/scene/scene-link.ts';
import { type DroppedFile, useDroppedFile } from './dropped-file.ts';
import type { Scene } from '../../kv/scene/scene.ts';
import { readEmbeddedRecording, loadRecording } from './watch/recorded.ts';
import { WatchView } from './watch/watch-view.tsx';

export function Page() {
  const [address, setAddress] = useState(location.hash.slice(1));
  useEffect(() => {
    const changed = (): void => setAddress(location.hash.slice(1));
    addEventListener('hashchange', changed);
    return () => removeEventListener('hashchange', changed);
  }, []);
  const checks = address === 'check';
  const text = useScene(address);
  const [given, setGiven] = useState<DroppedFile>();
  const [story, setStory] = useState<Scene | undefined>(readEmbeddedRecording);
  const take = (file: DroppedFile): void => {
    void loadRecording(file).then((scene) => {
      setStory(scene);
      if (scene === undefined) setGiven(file);
      location.hash = scene === undefined ? 'check' : '';
    });
  };
  useDroppedFile(take);
  return (
    <>
      <header class="top">
        <b>hermes</b>
        <nav aria-label="Views">
          <a href="#" aria-current={checks ? undefined : 'page'}>
            Watch a store break
          </a>
          <a href="#check" aria-current={checks ? 'page' : undefined}>
            Check a history
          </a>
        </nav>
      </header>
      <main>
        {checks ? (
          <CheckView input={given} onInput={take} />
        ) : (
          text !== undefined && (
            <WatchView key={story?.recorded?.title ?? text} text={text} story={story} />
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
