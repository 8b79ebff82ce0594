/** Finds the ports of this machine in the environment of a process, and replaces them. */
import { findDefaultPort } from '../../../cluster/target/address.ts';

const LOCAL_HOST = String.raw`(?:localhost|127\.0\.0\.1|\[::1\])`;
const IS_LOCAL = new RegExp(`^(?:${LOCAL_HOST}|::1)$`);
const HOST_PORT = new RegExp(String.raw`(?<![\w.-])(${LOCAL_HOST}):(\d+)(?![\w.@])`, 'g');
const URL_WITHOUT_PORT = new RegExp(
  String.raw`^((?:jdbc:)?([a-z\d]+)(?:\+\w+)?://(?:[^/]*@)?${LOCAL_HOST})(?=[/?]|$)`,
);
/** The connection strings of libpq and of .NET. */
const PORT_SETTING = new RegExp(
  String.raw`(?<=\b(?:host|server)=${LOCAL_HOST}[ ;].*)\b(port=)(\d+)\b`,
  'gi',
);

/**
 * `replace` returns the new port, or undefined to keep one. A variable such as `DB_PORT` counts if `DB_HOST` is local, or
 * if it is missing and the port is among `ownPorts`.
 */
export function rewriteEnv(
  env: Readonly<Record<string, string>>,
  ownPorts: readonly number[],
  replace: (port: number) => number | undefined,
): Record<string, string> {
  const swap = (port: string): string => String(replace(Number(port)) ?? port);
  const rewrite = (name: string, value: string): string => {
    if (/.PORT$/.test(name) && /^\d+$/.test(value)) {
      const host = env[name.replace(/PORT$/, 'HOST')];
      const isLocal = host === undefined ? ownPorts.includes(Number(value)) : IS_LOCAL.test(host);
      return isLocal ? swap(value) : value;
    }
    return value
      .replaceAll(HOST_PORT, (_, host: string, port: string) => `${host}:${swap(port)}`)
      .replaceAll(PORT_SETTING, (_, setting: string, port: string) => setting + swap(port))
      .replace(URL_WITHOUT_PORT, (start: string, _, scheme: string) => {
        const usual = findDefaultPort(scheme);
        const port = usual && replace(usual);
        return port ? `${start}:${port}` : start;
      });
  };
  return Object.fromEntries(
    Object.entries(env).map(([name, value]) => [name, rewrite(name, value)]),
  );
}
