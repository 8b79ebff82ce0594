/** A file or text that the user dropped or pasted. */
import { useEffect, useRef } from 'preact/hooks';

export interface DroppedFile {
  readonly name: string;
  readonly file: Blob;
}

/** Calls `onFile` for every drop or paste, in any view. */
export function useDroppedFile(onFile: (dropped: DroppedFile) => void): void {
  const onFileRef = useRef(onFile);
  useEffect(() => {
    onFileRef.current = onFile;
  });
  useEffect(() => listenForFiles(window, (dropped) => onFileRef.current(dropped)), []);
}

/** Returns the function that stops listening. The events of a frame do not reach the page, so it needs its own listeners. */
export function listenForFiles(target: Window, onFile: (dropped: DroppedFile) => void): () => void {
  const handleTransfer = (data: DataTransfer | null, name: string): void => {
    const [file] = data?.files ?? [];
    const text = data?.getData('text') ?? '';
    if (file !== undefined) onFile({ name: file.name, file });
    else if (text !== '') onFile({ name, file: new Blob([text]) });
  };
  const onDragOver = (event: DragEvent): void => event.preventDefault();
  const drop = (event: DragEvent): void => {
    event.preventDefault();
    handleTransfer(event.dataTransfer, 'dropped.txt');
  };
  const paste = (event: ClipboardEvent): void => {
    const { clipboardData, target: field } = event;
    // Flags are one line, whereas a history is a file, has several lines or is a list of events.
    const isText = !/\S\s*\n\s*\S|^\s*\[\s*[{#[]/.test(clipboardData?.getData('text') ?? '');
    if ((field as Element | null)?.tagName === 'INPUT' && isText && !clipboardData?.files[0])
      return;
    event.preventDefault();
    handleTransfer(clipboardData, 'pasted.txt');
  };
  const listening = new AbortController();
  const { signal } = listening;
  target.addEventListener('dragover', onDragOver, { signal });
  target.addEventListener('drop', drop, { signal });
  target.addEventListener('paste', paste, { signal });
  return () => listening.abort();
}
