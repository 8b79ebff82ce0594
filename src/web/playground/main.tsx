/** The entry point. It renders the page, or handles check requests when it runs as a worker. */
import { render } from 'preact';
import { listen } from './check/worker.ts';
import { Page } from './page.tsx';

if (typeof document === 'undefined') listen();
else render(<Page />, document.body);
