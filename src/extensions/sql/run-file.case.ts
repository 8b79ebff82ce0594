/** Runs a SQL file on a server of `servers.case.ts`, in this process or through the built command. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadUrl } from '../../../targets/url/url-client.case.ts';
import { start } from '../../cli/start.case.ts';
import type { NodeInfo } from '../../cluster/target/node-info.ts';
import { rejectUnsupported } from './scope.ts';
import { parseScript } from './script.ts';
import { ScriptSession } from './script-session.ts';
import { PROGRAMS, type Server, type User } from './servers.case.ts';
import type { SqlAccess } from '../../cluster/target/sql-access.ts';
import { Workspace } from './workspace.ts';

const { signal } = new AbortController();
export const DIALECTS = (['postgres', 'mysql'] as const).filter(
  (each) => PROGRAMS[each] !== undefined,
);
export const INVOCATION = { name: 't', key: 1, seed: 1, client: 0 };

/** Sets a file up twice, as rounds and the search do, and passes a session to `use`. */
export async function withFile<T>(
  { dialect, url }: Server,
  user: User,
  text: string,
  use: (session: ScriptSession, workspace: Workspace) => Promise<T>,
): Promise<T> {
  const { target, nodes } = await loadUrl({ address: url(user) });
  const access = target.inMode?.('repeatable-read').sql as SqlAccess<NodeInfo>;
  const script = parseScript('f.sql', text, dialect);
  rejectUnsupported(script);
  const workspace = new Workspace(script, access, nodes[0]);
  try {
    await workspace.create();
    await workspace.setUp(signal);
    await workspace.setUp(signal);
    return await workspace.withSessions(signal, async (connect) =>
      use(new ScriptSession(workspace, await connect(workspace.sandbox.login)), workspace),
    );
  } finally {
    await workspace.drop(AbortSignal.timeout(10_000));
  }
}

export function fuzz(
  server: Server,
  user: User,
  text: string,
  ...flags: string[]
): ReturnType<typeof start> {
  const file = join(server.dir, `${server.dialect}.sql`);
  writeFileSync(file, text);
  const common = `--mode read-committed --seed 1 --ops 300 --store ${server.dir}/runs`.split(' ');
  const argv = ['fuzz', '--address', server.url(user), '--workload', file, ...flags];
  for (let i = 0; i < common.length; i += 2)
    if (!flags.includes(common[i] as string)) argv.push(...common.slice(i, i + 2));
  return start(argv);
}
