/** The connection commands `HELLO`, `AUTH`, `CLIENT` and `RESET`. */
import { OK, type Reply } from '../../cluster/wire/resp.ts';
import { toReply } from '../resp/resp-write.ts';
import {
  type HostResult,
  arityError,
  type HostRequest,
  error,
  simple,
  unknownSubcommand,
} from './host-command.ts';
import { REDIS_VERSION } from './client-info.ts';
import { describeSession } from './client-session.ts';

const WRONG_PASSWORD = error('invalid username-password pair or user is disabled.', 'WRONGPASS');
/** Some clients recognize this error by its text. */
const NO_PASSWORD = error(
  'AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?',
);
const HELLO_WITHOUT_LOGIN = error(
  'HELLO must be called with the client already authenticated, or as HELLO <proto> AUTH <user> <pass>',
  'NOAUTH',
);

/** Handles `AUTH [user] password`. As in Redis, a failure does not undo an earlier login. */
export function auth({ session, args, words }: HostRequest): HostResult {
  if (words.length > 2) return error('syntax error');
  if (words.length === 1 && !session.access.hasPassword) return NO_PASSWORD;
  const user = words.length === 1 ? 'default' : words[0];
  if (!session.access.acceptsLogin(user, args.at(-1) as Uint8Array)) return WRONG_PASSWORD;
  session.isAuthenticated = true;
  return OK;
}

export function reset({ session }: HostRequest): HostResult {
  session.isAuthenticated = !session.access.hasPassword;
  session.version = 2;
  session.name = '';
  session.inRejectedTransaction = false;
  session.isOrdered = true;
  return simple('RESET');
}

/** Handles `HELLO [2|3 [AUTH user password] [SETNAME name]]`. Nothing changes unless all arguments are valid. */
export function hello({ replica, session, args, words }: HostRequest): Reply {
  const [version, ...rest] = words;
  if (version !== undefined && !/^\d+$/.test(version))
    return error('Protocol version is not an integer or out of range');
  if (version !== undefined && version !== '2' && version !== '3')
    return error('unsupported protocol version', 'NOPROTO');
  let { name, isAuthenticated } = session;
  for (let at = 0; at < rest.length;) {
    const option = (rest[at] as string).toLowerCase();
    if (option === 'auth' && at + 2 < rest.length) {
      isAuthenticated = session.access.acceptsLogin(rest[at + 1], args[at + 3] as Uint8Array);
      if (!isAuthenticated) return WRONG_PASSWORD;
      at += 3;
    } else if (option === 'setname' && at + 1 < rest.length) {
      name = rest[at + 1] as string;
      if (!isName(name)) return INVALID_NAME_ERROR;
      at += 2;
    } else return error(`Syntax error in HELLO option '${option}'`);
  }
  if (!isAuthenticated) return HELLO_WITHOUT_LOGIN;
  session.isAuthenticated = true;
  session.name = name;
  if (version !== undefined) session.version = version === '3' ? 3 : 2;
  return toReply({
    server: 'redis',
    version: REDIS_VERSION,
    proto: session.version,
    id: session.id,
    mode: 'standalone',
    role: 'master',
    modules: [],
    hermes: replica.status().version,
  });
}

const INVALID_NAME_ERROR = error(
  'Client names cannot contain spaces, newlines or special characters.',
);

function isName(name: string): boolean {
  return /^[!-~]*$/.test(name);
}

/** The subcommands of `CLIENT`, each with its minimum and maximum number of arguments and its handler. */
const SUBCOMMANDS: Readonly<
  Record<string, readonly [least: number, most: number, handler: (request: HostRequest) => Reply]>
> = {
  id: [0, 0, ({ session }) => toReply(session.id)],
  getname: [0, 0, getName],
  setname: [1, 1, setName],
  setinfo: [2, 2, setInfo],
  info: [0, 0, ({ session }) => toReply(`${describeSession(session)}\n`)],
  list: [0, Infinity, list],
  // NO-EVICT and NO-TOUCH are no-ops, because clients are never evicted and keys have no access time.
  'no-evict': [1, 1, onOrOff],
  'no-touch': [1, 1, onOrOff],
  reply: [1, 1, acceptOnly('on', 'only CLIENT REPLY ON is supported')],
  tracking: [1, Infinity, acceptOnly('off', 'client tracking is not supported')],
  getredir: [0, 0, () => toReply(-1)],
  help: [0, 0, () => toReply(HELP)],
};

const HELP = [
  'CLIENT ID | INFO | GETNAME | SETNAME name | SETINFO LIB-NAME|LIB-VER text',
  'CLIENT LIST [TYPE normal] [ID id ...]',
  'CLIENT NO-EVICT ON|OFF | NO-TOUCH ON|OFF',
];

export function client(request: HostRequest): Reply {
  const [sub = '', ...rest] = request.words;
  const name = sub.toLowerCase();
  const subcommand = Object.hasOwn(SUBCOMMANDS, name) ? SUBCOMMANDS[name] : undefined;
  if (subcommand === undefined) return unknownSubcommand('CLIENT', request.words);
  const [min, max, handler] = subcommand;
  return rest.length < min || rest.length > max ? arityError(`client|${name}`) : handler(request);
}

function onOrOff({ words }: HostRequest): Reply {
  return /^(on|off)$/i.test(words[1] ?? '') ? OK : error('syntax error');
}

/** Creates a subcommand handler that replies OK if its argument is `word`, and otherwise returns the given error. */
function acceptOnly(word: string, errorMessage: string): (request: HostRequest) => Reply {
  return ({ words }) => (words[1]?.toLowerCase() === word ? OK : error(errorMessage));
}

function getName({ session }: HostRequest): Reply {
  return session.name === '' ? { type: 'null' } : toReply(session.name);
}

function setName({ session, words }: HostRequest): Reply {
  const name = words[1] as string;
  if (!isName(name)) return INVALID_NAME_ERROR;
  session.name = name;
  return OK;
}

/** Handles `LIST [TYPE normal|master|replica|pubsub] [ID id ...]`. All clients have type normal. */
function list({ replica, words }: HostRequest): Reply {
  let selectedSessions = replica.sessions();
  const [option, ...values] = words.slice(1);
  if (option?.toLowerCase() === 'id' && values.length > 0) {
    if (values.some((id) => !/^\d+$/.test(id))) return error('Invalid client ID');
    selectedSessions = selectedSessions.filter(({ id }) => values.includes(String(id)));
  } else if (option?.toLowerCase() === 'type' && values.length === 1) {
    const type = (values[0] as string).toLowerCase();
    if (!/^(normal|master|replica|slave|pubsub)$/.test(type))
      return error(`Unknown client type '${type}'`);
    if (type !== 'normal') selectedSessions = [];
  } else if (option !== undefined) return error('syntax error');
  return toReply(selectedSessions.map((session) => `${describeSession(session)}\n`).join(''));
}

function setInfo({ session, words }: HostRequest): Reply {
  const [, field, value] = words as [string, string, string];
  if (!isName(value))
    return error(`${field.toLowerCase()} cannot contain spaces, newlines or special characters.`);
  switch (field.toLowerCase()) {
    case 'lib-name':
      session.libName = value;
      return OK;
    case 'lib-ver':
      session.libVersion = value;
      return OK;
    default:
      return error(`Unrecognized option '${field}'`);
  }
}
