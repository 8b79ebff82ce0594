/** The live views need a terminal and a build, because Node cannot load JSX when hermes runs from source. */
export function canShowLiveView(): boolean {
  const { stdout, stdin, env } = process;
  const isTerminal = stdout.isTTY && stdin.isTTY && !env['CI'] && env['TERM'] !== 'dumb';
  return isTerminal && !import.meta.url.endsWith('.ts');
}
