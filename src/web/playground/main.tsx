/** Begins the page; as a worker, which has no document, the judge. */
import { render } from 'preact';
import { listen } from './check/worker.ts';
import { Page } from './page.tsx';

if (typeof document === 'undefined') listen();
else render(<Page />, document.body);
