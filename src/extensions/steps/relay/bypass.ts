/** Describes a dependency that a process uses without the relay, and how to change that. It is pure. */
import type { Requirement } from '../../../runner/requirements/requirement.ts';
import { type Endpoint, formatEndpoint } from './addresses.ts';
import type { Candidate } from './follow.ts';
import type { Bypass } from './relay.ts';

export interface DirectConnection {
  readonly service: string;
  readonly endpoint: Endpoint;
  /** The process of the test that listens there. */
  readonly peer?: string | undefined;
  /** A variable that names the endpoint and was not rewritten, and one that was. */
  readonly skipped?: Candidate | undefined;
  readonly rewritten?: string | undefined;
  /** A variable that names the endpoint, and is never rewritten because of its name. */
  readonly exempt?: string | undefined;
  /** Whether the application has worked only with its original Unix sockets. */
  readonly keepsSockets?: boolean;
}

const EXAMPLES: Readonly<Record<number, string>> = {
  3306: "DATABASE_URL: 'mysql://USER@127.0.0.1:3306/TEST_DATABASE'",
  5432: "DATABASE_URL: 'postgres://USER@localhost:5432/TEST_DATABASE'",
  5672: "AMQP_URL: 'amqp://localhost:5672'",
  6379: "REDIS_URL: 'redis://localhost:6379'",
  27_017: "MONGODB_URI: 'mongodb://localhost:27017/TEST_DATABASE?directConnection=true'",
};

export function describeConnection(connection: DirectConnection): Bypass {
  const { service, endpoint, peer = formatEndpoint(endpoint) } = connection;
  return {
    problem: `${service} connects to ${peer} without the relay`,
    remedy: suggestRemedy(connection),
  };
}

export function describeSqlite(service: string, file: string): Bypass {
  return {
    problem: `${service} uses the SQLite database ${file}, whose statements are not steps`,
    remedy: `if the application supports a database server, name one, as in env: { ${EXAMPLES[5432]} }`,
  };
}

/** No evidence meets this requirement, so a bypass makes a pass weak. */
export function requireRelay(bypass: Bypass): Requirement {
  return { ...bypass, name: bypass.problem, level: 'default', reason: 'nothing-to-check' };
}

export function isLocal(endpoint: Endpoint): boolean {
  return 'path' in endpoint || ['127.0.0.1', '::1'].includes(endpoint.host);
}

function suggestRemedy(connection: DirectConnection): string {
  const { endpoint, peer, skipped, rewritten, exempt, keepsSockets } = connection;
  if (!isLocal(endpoint)) return 'run the dependency on localhost, and name it in "env"';
  if (keepsSockets === true && 'path' in endpoint)
    return 'this run cannot relay Unix sockets, so name a port on localhost in "env" instead';
  if (skipped !== undefined)
    return `${skipped.variable} was not rewritten, because ${skipped.objection}; set a value for testing in env: { ${formatPlaceholder(skipped)} }`;
  if (exempt !== undefined && rewritten === undefined)
    return `${exempt} was not rewritten, because its name suggests a secret or the application's own address; use another variable, as in env: { ${suggestVariable(endpoint, peer)} }`;
  if (rewritten === undefined)
    return `pass the address in a variable that the application reads, as in env: { ${suggestVariable(endpoint, peer)} }`;
  return `${rewritten} leads to the relay, so the application overrides it or discovers the server's own address; use a direct connection, such as MongoDB's directConnection=true, or "compose"`;
}

/** The variable's own value may name the development database, so the result cannot be pasted without editing it. */
function formatPlaceholder({ variable, value, endpoint }: Candidate): string {
  // A port is relayed only together with its host.
  if (/^\d+$/.test(value))
    return `${variable.replace(/PORT$/i, 'HOST')}: 'localhost', ${variable}: 'TEST_DATABASE_PORT'`;
  const [, scheme] = /^([\w+:]+):\/\//.exec(value) ?? [];
  if (scheme === undefined || scheme.startsWith('http') || 'path' in endpoint)
    return `${variable}: 'TEST_SERVER_ADDRESS'`;
  const user = value.includes('@') ? 'USER@' : '';
  return `${variable}: '${scheme}://${user}localhost:${endpoint.port}/TEST_DATABASE'`;
}

function suggestVariable(endpoint: Endpoint, peer: string | undefined): string {
  if ('path' in endpoint) {
    const [, directory] = /^(.*)\/\.s\.PGSQL\.\d+$/.exec(endpoint.path) ?? [];
    return directory === undefined ? `DB_SOCKET: '${endpoint.path}'` : `PGHOST: '${directory}'`;
  }
  const name = peer?.toUpperCase().replaceAll('-', '_');
  if (name !== undefined) return `${name}_ADDRESS: 'localhost:$${name}_PORT'`;
  return EXAMPLES[endpoint.port] ?? `DB_ADDRESS: 'localhost:${endpoint.port}'`;
}
