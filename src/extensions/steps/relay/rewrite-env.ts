/** Finds the ports of this machine in the environment of a process, and replaces them. */
import { isSecretName } from '../../../base/secret-rules.ts';
import { findDefaultPort } from '../../../cluster/target/address.ts';

type Replace = (port: number, host: string) => number | undefined;

const LOCAL_HOST = String.raw`(?:localhost|127\.0\.0\.1|\[::1\])`;
const IS_LOCAL = new RegExp(String.raw`^(?:tcp:)?(?:${LOCAL_HOST}|::1)(?:[:,]\d+)?$`, 'i');
const URL_HOST = new RegExp(String.raw`^(${LOCAL_HOST})(?::(\d+))?$`, 'i');
const HOST_SUFFIXES = ['HOST', 'HOSTNAME', 'HOSTADDR', 'SERVER', 'ADDR', 'ADDRESS'];
const ADDRESS_NAME = /(?:UR[LI]|DSN|ADDR(?:ESS)?|HOST|PORT|ENDPOINT)S?$/i;

const SECRET_SETTING = String.raw`(?:passw(?:or)?d|pwd|secret|token)["']?\s*[=:]\s*(?:'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|[^\s;&]*)`;
/** The connection strings of libpq and of .NET have such settings, and in a URL they override its host. */
const HOST_SETTING = /(?<![\w-])(?:host|hostaddr|server|data source)\s*=\s*['"]?([^\s;&'"]*)/gi;
/** A URL ends where a list continues with the next one. */
const URL_CHARACTER = String.raw`(?![,;][\w=+]+://)[^\s"]`;
/** The parts of a value that may contain a port, or that must be skipped because they may only seem to. */
const PART = new RegExp(
  [
    String.raw`(?<![a-z\d])(?<start>(?:jdbc:)?(?<scheme>[a-z][a-z\d]*)(?:\+\w+)?://(?:(?:(?![/?#])${URL_CHARACTER})*@)?)(?<hosts>(?:(?![/?#;'])${URL_CHARACTER})*)(?<rest>(?:${URL_CHARACTER})*)`,
    SECRET_SETTING,
    String.raw`(?<![\w.-])[\w.-]+:(?!//)[^\s,;]{0,256}@`,
    String.raw`(?<setting>(?<![\w-])port\s*=\s*['"]?|(?<=(?:server|source)=(?:tcp:)?)${LOCAL_HOST},)(?<settingPort>\d+)(?![\w,])`,
    String.raw`(?<![\w.:/-])(?<host>${LOCAL_HOST}:)(?<port>\d+)(?![\w.-])`,
  ].join('|'),
  'gi',
);

/**
 * `replaceIn` returns the new port, or undefined to keep one. A variable such as `DB_PORT` counts if `DB_HOST` is local, or
 * if it is missing and the port is among `ownPorts`.
 */
export function rewriteEnv(
  env: Readonly<Record<string, string>>,
  ownPorts: readonly number[],
  replaceIn: (port: number, host: string, variable: string) => number | undefined,
): Record<string, string> {
  const variables = new Map(
    Object.entries(env).map(([name, value]) => [name.toUpperCase(), value]),
  );
  const rewrite = (name: string, value: string): string => {
    const replace: Replace = (port, host) => replaceIn(port, host, name);
    if (isSecretName(name) && !ADDRESS_NAME.test(name)) return value;
    if (!/.PORT$/i.test(name) || !/^\d+$/.test(value)) return rewriteValue(value, replace);
    const prefix = name.toUpperCase().slice(0, -'PORT'.length);
    const hosts = HOST_SUFFIXES.flatMap((suffix) => variables.get(prefix + suffix) ?? []);
    const isLocal =
      hosts.length === 0 ? ownPorts.includes(Number(value)) : hosts.every(isLocalHost);
    return isLocal ? swapPort(value, hosts, replace) : value;
  };
  return Object.fromEntries(
    Object.entries(env).map(([name, value]) => [name, rewrite(name, value)]),
  );
}

function rewriteValue(value: string, replace: Replace): string {
  const settings = value.replaceAll(new RegExp(SECRET_SETTING, 'gi'), '').matchAll(HOST_SETTING);
  const named = Array.from(settings, ([, host = '']) => host);
  if (!named.every(isLocalHost)) return value;
  return value.replaceAll(PART, (part: string, ...others: unknown[]) => {
    const groups = others.at(-1) as Record<string, string | undefined>;
    const {
      start,
      scheme = '',
      hosts = '',
      rest = '',
      setting,
      settingPort = '',
      host,
      port = '',
    } = groups;
    if (start !== undefined) return start + rewriteUrl(scheme, hosts, rest, named, replace);
    if (setting !== undefined && named.length > 0)
      return setting + swapPort(settingPort, named, replace);
    return host === undefined ? part : host + swapPort(port, [`${host}${port}`], replace);
  });
}

/** Returns the part of a URL that starts with its hosts. Parameters may override them (`named`) and their port. */
function rewriteUrl(
  scheme: string,
  list: string,
  rest: string,
  named: readonly string[],
  replace: Replace,
): string {
  const hosts = list.split(',');
  const parameter = /(?<=[?&]port=)\d+/.exec(rest);
  if (parameter !== null) {
    const isLocal = list === '' ? /[?&]host=/.test(rest) : hosts.every(isLocalHost);
    const port = isLocal ? swapPort(parameter[0], [...hosts, ...named], replace) : parameter[0];
    return (
      list +
      rest.slice(0, parameter.index) +
      port +
      rest.slice(parameter.index + parameter[0].length)
    );
  }
  const rewritten = hosts.map((each) => {
    const [, host, given] = URL_HOST.exec(each) ?? [];
    const port = given === undefined ? findDefaultPort(scheme) : Number(given);
    if (host === undefined || port === undefined) return each;
    const replaced = swapPort(String(port), [host, ...named], replace);
    return replaced === String(port) ? each : `${host}:${replaced}`;
  });
  return rewritten.join(',') + rest;
}

function isLocalHost(host: string): boolean {
  return IS_LOCAL.test(host);
}

/** Two servers may share a port on the two loopback addresses, so a port that is named with both stays as it is. */
function swapPort(port: string, hosts: readonly string[], replace: Replace): string {
  const addresses = ['127.0.0.1', '::1'].filter((each) =>
    hosts.some((host) => host.includes(each)),
  );
  if (addresses.length > 1) return port;
  return String(replace(Number(port), addresses[0] ?? 'localhost') ?? port);
}
