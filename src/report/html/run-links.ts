/** Renders the navigation links between a run's files. */
import { type Html, html } from './html.ts';

/** The paths within a run directory, each with its link text. */
export const LINKS = [
  ['report.html', 'report'],
  ['history.check.html', 'latest check'],
  ['shrunk/diagram.svg', 'shrunk run'],
  ['throughput.svg', 'throughput'],
  ['history.jsonl', 'history'],
  ['results.json', 'results'],
  ['plan.json', 'plan'],
  ['nodes', 'node logs'],
] as const;

export type RunFile = (typeof LINKS)[number][0];

/** Replaces the navigation bar of a page. A copy outside the run directory needs none, because its links are relative. */
export function replaceLinks(page: string, links = ''): string {
  return page.replace(/<nav [\s\S]*?<\/nav>/, () => links);
}

/** Begins the navigation bar of a served page with a link to the list of all runs. */
export function linkToList(page: string): string {
  return page.replace(/<nav aria-label="Files of this run"[^>]*>/, '$&<a href="/">← all runs</a> ');
}

/** Renders the navigation bar that links to a run's existing files. `here` is the current page, which is not linked. */
export function runLinks(existing: readonly string[], here: RunFile): Html {
  const visibleLinks = LINKS.filter(([path]) => path === here || existing.includes(path));
  return html`<nav aria-label="Files of this run" data-here="${here}">
    ${visibleLinks.map(([path, text]) => (path === here ? html`<b aria-current="page">${text}</b> ` : html`<a href="${path}">${text}</a> `))}
  </nav>`;
}
