/** Recognizes secrets by their names, their positions and their forms. It keeps no state; `secrets.ts` remembers and masks them. */
import { listOpaqueValues } from './opaque-values.ts';

/** Returns the replacement of a match that consists of a prefix and a secret. */
type Replacer = (match: string, prefix: string, secret: string) => string;

/** The minimum length of a secret that is masked in free text. Shorter strings occur too often by coincidence. */
export const MIN_LENGTH = 4;

/** These words denote a secret wherever they occur in a name. */
const SECRET_WORD =
  '(?:pass(?:word|wd|phrase)|secret|masterauth|(?:api|access|private|secret)[-_]?(?:key|token))';
const SECRET_ENDING = `(?:${SECRET_WORD}|(?<!by|com)pass|pwd)`;
/** These endings usually denote a secret too, except in a server's settings such as `--auth=trust`. */
const CREDENTIAL_ENDING =
  '(?:pw|auth|authorization|cookie|credentials?|jwt|signature|token|sess(?:ion)?id|^(?:x[-_].*)?session(?:[-_]id)?)';
const PUBLIC_ENDING =
  /(?:[-_](?:id|file|name|path|dir)|(?:fenc\w*|page|next|continuation|cluster)[-_]?token)$/;

const CREDENTIAL_NAME = new RegExp(`${CREDENTIAL_ENDING}$`);
const SECRET_NAME = new RegExp(`${SECRET_WORD}|${SECRET_ENDING}$`);
const SECRET_FLAG = new RegExp(`^-[\\w.-]*${SECRET_ENDING}$`, 'i');
const CREDENTIAL_FLAG = new RegExp(`^-[\\w.-]*${CREDENTIAL_ENDING}$`, 'i');
/** The values of a switch, and the mechanisms in PostgreSQL's `--auth`, etcd's `--auth-token` and Java's `clientAuth`. */
export const AUTH_SETTING =
  /^(?:on|off|yes|no|[01]|(?:en|dis)abled|optional|required|need|want|basic|ldap|trust|reject|peer|ident|password|md5|scram-sha-256|simple|jwt(?:,.*)?)$/i;
/** A flag such as `--no-auth` takes no value, so the next argument is not a credential. */
const SWITCH_FLAG = /^--?(?:no|skip|disable|enable)[-_]/i;
/** A flag with one hyphen, as in Go, may follow a switch such as `-auth`. */
const SHORT_FLAG = /^-(?:[A-Za-z]|[a-z.-]+(?:=.*)?)$/s;
const FLAG_WITH_VALUE = /^(-[\w.-]+)=(.+)$/s;
const SECRET_SETTING = new RegExp(`(${SECRET_ENDING}=)([^\\s&;'"]+)`, 'gi');
const SECRET_ARGUMENT = new RegExp(`^([\\w.-]*${SECRET_ENDING}[= ])(.+)$`, 'is');
/** A flag and its value within one argument, such as the script of `sh -c`. */
const FLAG_IN_SCRIPT = /(?<=\s(-[\w.-]{1,64}) )(?:'[^']*'|"[^"]*"|[^\s'"-]\S*)/g;
/** The value of such a flag is a key, unless it is the path of one. */
const KEY_FLAG = /^-[\w.-]*key$/i;
/** In the ACL rules of Redis, this prefix introduces a password. */
const ACL_PASSWORD = /(?<=^>).+/s;
export const URL_PASSWORD = /(:\/\/[^\s:/]*:)(?!\d+[,/"'])([^\s"]+?)(?=@[^\s@]*?(?:[\s,/]|$))/g;
/** A URL may have a token in the place of the user, except under the schemes that always name an account there. */
export const URL_USER =
  /(?<=(?<!sql|postgres|mariadb|mongodb|amqps?|ssh):\/\/)[\w.~%+=-]+(?=(:\*{3}\d*)?:?@)/g;
const ADDRESS_PASSWORD = /^(\s*(?:[\w+.-]+:\/\/)?[^:/]*:)(?!\/\/)(.+)(?=@)/s;
/** A comma separates two addresses only after a port or before a scheme, because a password may contain one. */
const ADDRESS_SEPARATOR = /(?<=:\d{1,5}(?:\/[^,@]*)?),|,(?=\s*[\w+.-]+:\/\/)/;
export const KEY_FILE = /^\.{0,2}\/\S*\.(?:pem|key)$/;
export const PATH = /^(?:\.{1,2}|~|\/[A-Z]?[a-z._-]+)\//;
export const VERSION_VARIABLE = /(?:^|_)(?:SHA1?|COMMIT|REVISION|VERSION|IMAGE|TAG)$/;

/** These endings denote a secret only in a variable. In JSON, `order_key` is the application's data. */
const KEY_VARIABLE =
  /(?:(?<!PUBLIC|CACHE|QUEUE|LOCK|PARTITION|ROUTING|SORT|IDEMPOTENCY)_KEYS?|SECRET_ID|_SALT|(?:__|Account)Key)$/;
const MIN_KEY_LENGTH = 12;
const PASSWORD_NAME = /(?:passw(?:or)?d|pwd)$/i;
/** A value that stands for a secret or for its absence: a literal, a mask, a reference to a variable, or a path. */
export const PLACEHOLDER =
  /^(?:true|false|none|null|undefined|\*{3}\d*|\$\{.*|\$[a-z_]+|\.{0,2}(?:\/[\w.-]{1,20})+)$/i;
/** Words and numbers such as `postgres` or `expired` occur in other text too. */
export const ORDINARY_VALUE = /^(?:[a-z]{1,11}|\d{1,7}|.{0,5})$/i;
/** Matches at a position in a path. The credentials of a URL also follow a slash, but end with `@`. */
const IN_PATH =
  /(?<=(?<!\w)\/(?:[\w./-]|:\d+\/){0,255})(?![^\s/]{0,255}@)|(?<=\/[\w.-]{0,64})[\w.-]{1,64}\//y;
const IN_SCHEME_OR_IMAGE = /[\w-]{1,64}:(?:\/\/|v?\d|latest)/y;
/** The start of `NAME=value`, of a string member in a printed object, or of `name: value` in YAML. */
const ASSIGNED_NAME =
  /(?<![\w-])([\w-]+)(?:=(?!>)|\\?["']? ?(?::|=>?) ?(?=\\?["'])|(: )(?=[^\s[{<]))/g;
/** Logs also have `name = value`, and the `Name:value` of Go's structs. In a setting, that form is usually an image or an address. */
export const LOGGED_NAME =
  /(?<![\w-])([\w-]+)(?:=(?![> ])|\\?["']?[ \t]*(?::|=>?)[ \t]*(?=\\?["'])|(:[ \t]+|[ \t]*=[ \t]+)(?=[^\s[{<])|:(?<!\/[\w.-]{1,64}:)(?=[^\s[{<:/])(?!0x))/g;
const ASSIGNED_VALUE =
  /(\\?["'])((?:\\.|[^\\\n]){0,8192}?)\1|((?:Basic |Bearer )?(?:[^\s;&,'"]|[;&,](?![\w ]+=|[\s'"]|$)){1,8192})/y;
const MENTIONS_SECRET =
  /webhook|pass|pw|secret|key|token|auth|cookie|credential|jwt|signature|sess|salt/i;
/** Go's MySQL driver takes `user:password@tcp(host)/database`. */
const DSN_PASSWORD = /((?<![\w.-])[\w.-]+:)(?!\/\/)([^\s"]{1,256})(?=@(?:tcp[46]?|unix)\()/g;

/** The credentials in an `Authorization` header, unless they are a word, as in "Basic authentication failed". */
export const AUTHORIZATION =
  /(\b(?:Basic|[Bb]earer) |[Aa]uthorization: (?:[\w-]+ )?)(?![A-Z]?[a-z]+\.?(?![\w+/.~:=-]))[\w+/.~:=*-]{8,}/g;

/** The encoded part of a private key in PEM format. */
export const PRIVATE_KEY = /(?<=PRIVATE KEY-----\r?\n)[^]*?(?=\r?\n\s*-----END )/g;
/** A line of a configuration file that separates a name from its value by spaces, as in `requirepass VALUE`. */
export const DIRECTIVE = /^([ \t]*([\w.-]+)[ \t]+)([^\s=:{].*)$/gm;

/** The sequences that set a terminal's colors, also as JSON and `console.log` escape them. */
const COLOR = /(?:\p{Cc}|\\u001b|\\x1b)\[[\d;:]*[mK]/giu;
const URL_PARAMETER = /([?&]([^=&]+)=)([^&]+)/g;

/** Returns whether a variable, header, parameter or JSON member with this name holds a secret. */
export function isSecretName(name: string): boolean {
  // The shell keeps its working directory in these variables.
  if (name === 'PWD' || name === 'OLDPWD') return false;
  const words = name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_').toLowerCase();
  if (PUBLIC_ENDING.test(words) && !/session[-_]id$/.test(words)) return false;
  return SECRET_NAME.test(words) || CREDENTIAL_NAME.test(words);
}

/** Replaces the passwords and tokens in the value of `--address`. */
export function replaceInAddresses(addresses: string, replace: Replacer): string {
  const masked = splitAddresses(addresses).map((address) =>
    address
      .replace(ADDRESS_PASSWORD, replace)
      .replaceAll(SECRET_SETTING, replace)
      .replaceAll(URL_USER, (user) => (isOpaque(user) ? replace(user, '', user) : user))
      .replaceAll(URL_PARAMETER, (match, prefix: string, name: string, value: string) =>
        isOpaque(value) || isCredentialFlag(`-${name}`, value)
          ? replace(match, prefix, value)
          : match,
      ),
  );
  return masked.join(',');
}

export function isOpaque(value: string): boolean {
  return !PATH.test(value) && listOpaqueValues(value).length > 0;
}

/** Splits the value of `--address` at the commas that cannot be part of a password. */
export function splitAddresses(addresses: string): string[] {
  return addresses.split(ADDRESS_SEPARATOR);
}

/** Replaces the secrets in the arguments of a server. */
export function replaceInArguments(args: readonly string[], replace: Replacer): string[] {
  return args.map((arg, i) =>
    isSecretFlag(args[i - 1] ?? '', arg) && !arg.startsWith('--')
      ? replace(arg, '', arg)
      : arg
          .replace(FLAG_WITH_VALUE, (match, flag: string, value: string) =>
            isCredentialFlag(flag, value) ? replace(match, `${flag}=`, value) : match,
          )
          .replace(SECRET_ARGUMENT, replace)
          .replaceAll(SECRET_SETTING, (match, prefix: string, value: string) =>
            PLACEHOLDER.test(value) ? match : replace(match, prefix, value),
          )
          .replaceAll(URL_PASSWORD, replace),
  );
}

function isSecretFlag(flag: string, value: string): boolean {
  return SECRET_FLAG.test(flag) || isCredentialFlag(flag, value);
}

/** Such a flag takes a token in one server and a setting in another, so only the known settings stay visible. */
function isCredentialFlag(flag: string, value: string): boolean {
  const isSetting = AUTH_SETTING.test(value) || PLACEHOLDER.test(value);
  const isSwitch = SWITCH_FLAG.test(flag) || SHORT_FLAG.test(value);
  return CREDENTIAL_FLAG.test(flag) && isSecretName(flag) && !isSetting && !isSwitch;
}

/** Replaces the values in one argument that may be credentials. `previous` is the argument before it. */
export function replaceLikelyCredentials(
  arg: string,
  previous: string | undefined,
  mask: string,
): string {
  const replace = (value: string, flag = ''): string =>
    SECRET_FLAG.test(flag) ||
    (KEY_FLAG.test(flag) && !value.includes('/')) ||
    (/^-[\w.-]+$/.test(flag) && isSecretSetting(flag, value))
      ? mask
      : value;
  const replaced = replace(arg, arg.startsWith('-') ? '' : previous)
    .replaceAll(FLAG_IN_SCRIPT, replace)
    .replace(/(?<=^(-[\w.-]+)=).+/s, replace)
    .replace(ACL_PASSWORD, mask);
  return replaceAssignedSecrets(replaced, () => mask);
}

export function isSecretSetting(name: string, value: string): boolean {
  if (value.length < MIN_LENGTH || PLACEHOLDER.test(value)) return false;
  // `PWD` is a password in ODBC, but the working directory in a shell.
  if (PASSWORD_NAME.test(name)) return isSecretName(name) || !value.startsWith('/');
  if (isSecretName(name)) return !ORDINARY_VALUE.test(value);
  // The path of a webhook's URL is its credential.
  if (name.includes('WEBHOOK') && value.startsWith('https://')) return true;
  return KEY_VARIABLE.test(name) && value.length >= MIN_KEY_LENGTH;
}

/** A colon also separates the parts of a message, as in "invalid password: too short" or "closing session: 0x10". */
function isProse(name: string, value: string, next: string): boolean {
  if (/\d/.test(value)) return /sess|authorization/i.test(name);
  return !PASSWORD_NAME.test(name) || next === ' ';
}

export function replaceAssignedSecrets(
  text: string,
  replace: (secret: string) => string,
  pattern = ASSIGNED_NAME,
): string {
  let replaced = '';
  let end = 0;
  const names = MENTIONS_SECRET.test(text) ? text.matchAll(pattern) : [];
  for (const { 0: head, 1: name = '', 2: colon, index } of names) {
    if (index < end || !MENTIONS_SECRET.test(name)) continue;
    ASSIGNED_VALUE.lastIndex = index + head.length;
    const [, quote = '', quoted = '', value = quoted] = ASSIGNED_VALUE.exec(text) ?? [];
    if (!isSecretSetting(name, value)) continue;
    const start = index + head.length + quote.length;
    if (colon !== undefined && isProse(name, value, text.charAt(start + value.length))) continue;
    replaced += text.slice(end, start) + replace(value);
    end = start + value.length;
  }
  replaced += text.slice(end);
  return text.includes('@')
    ? replaced.replaceAll(DSN_PASSWORD, (_, user: string, secret: string) => user + replace(secret))
    : replaced;
}

/** Removes what surrounds the secrets in a header: the scheme of an authorization, and the names and attributes of cookies. */
export function splitCredential(name: string, value: string): string[] {
  if (!/cookie$/i.test(name)) return [value.replace(/^(?:Basic|Bearer|Token) +/i, '')];
  const cookies = value.split(/; */, /^set/i.test(name) ? 1 : undefined);
  return cookies.map((cookie) => cookie.replace(/^[^=]*=(?=[^=])/, ''));
}

/** A color may interrupt a secret or follow its name. The lines without a secret keep their colors. */
export function ignoreColors(text: string, mask: (plain: string) => string): string {
  if (text.search(COLOR) < 0) return mask(text);
  return text.replaceAll(/.+/g, (line) => {
    const plain = line.replaceAll(COLOR, '');
    const masked = mask(plain);
    return masked === plain ? line : masked;
  });
}

/** A mask in `/var/lib/postgresql` would damage the path, and would reveal that the password is `postgres`. */
export function isCoincidence(secret: string, text: string, at: number): boolean {
  if (!ORDINARY_VALUE.test(secret)) return false;
  return [IN_PATH, IN_SCHEME_OR_IMAGE].some((pattern) => {
    pattern.lastIndex = at;
    return pattern.test(text);
  });
}
