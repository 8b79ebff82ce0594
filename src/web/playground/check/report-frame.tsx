/** Shows a report in an iframe that grows to fit its content, so that the page scrolls instead of the frame. */
import { useEffect, useRef } from 'preact/hooks';

export function ReportFrame({ html }: { readonly html: string }) {
  const frame = useRef<HTMLIFrameElement>(null);
  useEffect(() => {
    const element = frame.current;
    if (element === null) return undefined;
    let watch: ResizeObserver | undefined;
    const fit = (): void => {
      const root = element.contentDocument?.documentElement;
      if (root !== undefined) element.style.height = `${root.offsetHeight}px`;
    };
    const loaded = (): void => {
      watch?.disconnect();
      watch = new ResizeObserver(fit);
      if (element.contentDocument !== null) watch.observe(element.contentDocument.documentElement);
      fit();
    };
    element.addEventListener('load', loaded);
    return () => {
      element.removeEventListener('load', loaded);
      watch?.disconnect();
    };
  }, []);
  return <iframe ref={frame} class="report" title="Check report" srcdoc={html} />;
}
