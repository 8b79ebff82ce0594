/** Lists and replaces the local ports and Unix sockets that a process's variables tell it to connect to. It is pure. */
import { isSecretName } from '../../../base/secret-rules.ts';
import type { Address } from '../../../cluster/driver.ts';
import { rewriteEnv } from './rewrite-env.ts';

export type Variables = Readonly<Record<string, string>>;
/** A path may also be a directory with PostgreSQL's sockets. */
export type Endpoint = Address | { readonly path: string };

export interface Mention {
  readonly variable: string;
  readonly endpoint: Endpoint;
}

/** These variables say where a process listens, or have a value that it puts into links and tokens or compares with them. */
const IDENTITY = [
  /(?:^|_)(?:LISTEN|BIND|ORIGINS?|PUBLIC|ADVERTISED?|CANONICAL|CORS|FRONTEND)(?:_|$)/i,
  /(?:^|_)(?:ISS|ISSUERS?|AUDIENCES?|AUTHORITY|REDIRECT|CALLBACK)(?:_|$)/i,
  /^(?:(?:APP|SITE|ROOT|EXTERNAL|NEXTAUTH)_(?:BASE_)?|BASE_)UR[LI]$/i,
];
/** Their protocols pass file descriptors, or their clients pass the path on. */
const SYSTEM_SOCKET = /^(?:DOCKER|DBUS|SSH|NOTIFY|WAYLAND|VSCODE)_/;
const PATH = /(?<=^|[=(,'"\s]|:\/\/|@|(?:unix|localhost):)(?:\/(?!\/)[\w.+/-]+|%2F[\w.+%-]+)/gi;
const SOCKET_NAME = /\.sock(?:et)?$|\.s\.PGSQL\.\d+$/;
/** The text that precedes the path of a socket, beginning with the variable's name. */
const SOCKET_CONTEXT = /(?:host|sock(?:et)?(?:_?(?:path|dir))?)\s*=\s*['"]?$|unix(?:\(|:|:\/\/)$/i;
const PORTLESS_POSTGRES = /^postg[\w+]*:\/\/(?:[^/]*@)?(?:[\w.]+|\[::1\])(?![^/?]|.*[?&]port=)/i;

export function formatEndpoint(endpoint: Endpoint): string {
  return 'path' in endpoint ? `unix:${endpoint.path}` : `${endpoint.host}:${endpoint.port}`;
}

export function listMentions(env: Variables, ownPorts: readonly number[]): Mention[] {
  const mentions: Mention[] = [];
  replaceEndpoints(env, ownPorts, (mention) => void mentions.push(mention));
  return mentions;
}

/** Lists the addresses that are kept only because of the name of their variable. */
export function listExempt(env: Variables): Mention[] {
  const replaced = new Set(listMentions(env, []).map(({ variable }) => variable));
  return Object.entries(env)
    .filter(([variable]) => !replaced.has(variable) && !SYSTEM_SOCKET.test(variable))
    .flatMap(([variable, value]) =>
      listMentions({ ADDRESS: value }, []).map(({ endpoint }) => ({ variable, endpoint })),
    );
}

/** Omits the URLs whose port may come from `PGPORT`, because the default port could belong to another server. */
export function omitAmbiguous(env: Variables, { PGPORT = '5432' }: Variables): Variables {
  return Object.fromEntries(
    Object.entries(env).filter(([, value]) => PGPORT === '5432' || !PORTLESS_POSTGRES.test(value)),
  );
}

/** Returns the variables that change. `replace` returns the new port or path, or undefined to keep the old one. */
export function replaceEndpoints(
  env: Variables,
  ownPorts: readonly number[],
  replace: (mention: Mention) => string | undefined,
): Variables {
  const outbound = Object.entries(env).filter(
    ([name]) => namesProcess(name, env, ownPorts) || !IDENTITY.some((each) => each.test(name)),
  );
  const withPorts = rewriteEnv(Object.fromEntries(outbound), ownPorts, (port, host, variable) =>
    Number(replace({ variable, endpoint: { host, port } }) ?? port),
  );
  const rewritten = Object.entries(withPorts).map(([variable, value]): [string, string] => [
    variable,
    replacePaths(variable, value, (path) => replace({ variable, endpoint: { path } })),
  ]);
  return Object.fromEntries(rewritten.filter(([name, value]) => value !== env[name]));
}

/** The advice for a bypass proposes `NAME_ADDRESS: 'localhost:$NAME_PORT'`, which must work whatever the process is called. */
function namesProcess(variable: string, env: Variables, ownPorts: readonly number[]): boolean {
  const [, name] = /^(\w+)_ADDRESS$/.exec(variable) ?? [];
  const port = Number(name && env[`${name}_PORT`]);
  // An application may have such a pair for its own address, such as `LISTEN_ADDRESS` and `LISTEN_PORT`.
  return ownPorts.includes(port) && env[variable]?.includes(`:${port}`) === true;
}

function replacePaths(
  name: string,
  value: string,
  replace: (path: string) => string | undefined,
): string {
  if (isSecretName(name) || SYSTEM_SOCKET.test(name)) return value;
  return value.replaceAll(PATH, (text: string, at: number) => {
    const path = text.replaceAll(/%2F/gi, '/');
    const before = `${name}=${value.slice(0, at)}`;
    const isUrlHost = path !== text && /(?:@|:\/\/)$/.test(before);
    const isSocket = isUrlHost || SOCKET_NAME.test(path) || SOCKET_CONTEXT.test(before);
    const replaced = isSocket ? replace(path) : undefined;
    if (replaced === undefined) return text;
    return path === text ? replaced : encodeURIComponent(replaced);
  });
}
