/**
 * Keeps secrets out of everything that hermes prints or stores. A secret is first recognized by its position, in a URL or
 * under a name such as `DB_PASSWORD`. From then on, it is also recognized by its value in free text, such as a log line.
 */
import { hideOpaqueValues, listOpaqueValues } from './opaque-values.ts';

/** The placeholder that replaces a secret. */
export const MASK = '***';
/** Matches the placeholders of `redactValue`. */
export const NUMBERED_MASK = /\*{3}\d/;

/** The minimum length of a secret that is masked in free text. Shorter strings occur too often by coincidence. */
const MIN_LENGTH = 4;
const MIN_CREDENTIAL_LENGTH = 6;
/** A shorter piece of base64 would match other text. */
const MIN_BASE64_LENGTH = 7;
/** Shorter names of members are part of a value's structure, even if they contain a trivial password such as `user`. */
const MIN_MASKED_NAME_LENGTH = 16;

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
const AUTH_SETTING =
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
const URL_PASSWORD = /(:\/\/[^\s:/]*:)(?!\d+[,/"'])([^\s"]+?)(?=@[^\s@]*?(?:[\s,/]|$))/g;
/** A URL may have a token in the place of the user, except under the schemes that always name an account there. */
const URL_USER =
  /(?<=(?<!sql|postgres|mariadb|mongodb|amqps?|ssh):\/\/)[\w.~%+=-]+(?=(:\*{3}\d*)?:?@)/g;
const ADDRESS_PASSWORD = /^(\s*(?:[\w+.-]+:\/\/)?[^:/]*:)(?!\/\/)(.+)(?=@)/s;
/** A comma separates two addresses only after a port or before a scheme, because a password may contain one. */
const ADDRESS_SEPARATOR = /(?<=:\d{1,5}(?:\/[^,@]*)?),|,(?=\s*[\w+.-]+:\/\/)/;
const KEY_FILE = /^\.{0,2}\/\S*\.(?:pem|key)$/;
const PATH = /^(?:\.{1,2}|~|\/[A-Z]?[a-z._-]+)\//;
const VERSION_VARIABLE = /(?:^|_)(?:SHA1?|COMMIT|REVISION|VERSION|IMAGE|TAG)$/;
const WORD = /[a-z\d]+/gi;

/** These endings denote a secret only in a variable. In JSON, `order_key` is the application's data. */
const KEY_VARIABLE =
  /(?:(?<!PUBLIC|CACHE|QUEUE|LOCK|PARTITION|ROUTING|SORT|IDEMPOTENCY)_KEYS?|SECRET_ID|_SALT|(?:__|Account)Key)$/;
const MIN_KEY_LENGTH = 12;
const PASSWORD_NAME = /(?:passw(?:or)?d|pwd)$/i;
/** A value that stands for a secret or for its absence: a literal, a mask, a reference to a variable, or a path. */
const PLACEHOLDER =
  /^(?:true|false|none|null|undefined|\*{3}\d*|\$\{.*|\$[a-z_]+|\.{0,2}(?:\/[\w.-]{1,20})+)$/i;
/** Words and numbers such as `postgres` or `expired` occur in other text too. */
const ORDINARY_VALUE = /^(?:[a-z]{1,11}|\d{1,7}|.{0,5})$/i;
/** Matches at a position in a path. The credentials of a URL also follow a slash, but end with `@`. */
const IN_PATH =
  /(?<=(?<!\w)\/(?:[\w./-]|:\d+\/){0,255})(?![^\s/]{0,255}@)|(?<=\/[\w.-]{0,64})[\w.-]{1,64}\//y;
const IN_SCHEME_OR_IMAGE = /[\w-]{1,64}:(?:\/\/|v?\d|latest)/y;
/** The start of `NAME=value`, of a string member in a printed object, or of `name: value` in YAML. */
const ASSIGNED_NAME =
  /(?<![\w-])([\w-]+)(?:=(?!>)|\\?["']? ?(?::|=>?) ?(?=\\?["'])|(: )(?=[^\s[{<]))/g;
/** Logs also have `name = value`, and the `Name:value` of Go's structs. In a setting, that form is usually an image or an address. */
const LOGGED_NAME =
  /(?<![\w-])([\w-]+)(?:=(?![> ])|\\?["']?[ \t]*(?::|=>?)[ \t]*(?=\\?["'])|(:[ \t]+|[ \t]*=[ \t]+)(?=[^\s[{<])|:(?<!\/[\w.-]{1,64}:)(?=[^\s[{<:/])(?!0x))/g;
const ASSIGNED_VALUE =
  /(\\?["'])((?:\\.|[^\\\n]){0,8192}?)\1|((?:Basic |Bearer )?(?:[^\s;&,'"]|[;&,](?![\w ]+=|[\s'"]|$)){1,8192})/y;
const MENTIONS_SECRET =
  /webhook|pass|pw|secret|key|token|auth|cookie|credential|jwt|signature|sess|salt/i;
/** Go's MySQL driver takes `user:password@tcp(host)/database`. */
const DSN_PASSWORD = /((?<![\w.-])[\w.-]+:)(?!\/\/)([^\s"]{1,256})(?=@(?:tcp[46]?|unix)\()/g;

/** The credentials in an `Authorization` header, unless they are a word, as in "Basic authentication failed". */
const AUTHORIZATION =
  /(\b(?:Basic|[Bb]earer) |[Aa]uthorization: (?:[\w-]+ )?)(?![A-Z]?[a-z]+\.?(?![\w+/.~:=-]))[\w+/.~:=*-]{8,}/g;

/** The sequences that set a terminal's colors, also as JSON and `console.log` escape them. */
const COLOR = /(?:\p{Cc}|\\u001b|\\x1b)\[[\d;:]*[mK]/giu;
const URL_PARAMETER = /([?&]([^=&]+)=)([^&]+)/g;

/** The secrets of the configuration. They are few, so every text is searched for each of them. */
const knownSecrets = new Set<string>();
/** The credentials that clients have exchanged, by their longest word. A run may create thousands of sessions. */
const credentials = new Map<string, Set<string>>();
const followers = new Set<(form: string) => void>();
/** The opaque values of the environment. Some are no secrets, so those that `rememberPublic` has seen are not masked. */
const opaqueValues = new Set<string>();
/** The opaque values and the users of URLs in the paths, images, versions and commands that hermes shows. */
const publicValues = new Set<string>();
const maskNumbers = new Map<string, number>();

/** Returns whether a variable, header, parameter or JSON member with this name holds a secret. */
export function isSecretName(name: string): boolean {
  // The shell keeps its working directory in these variables.
  if (name === 'PWD' || name === 'OLDPWD') return false;
  const words = name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, '_').toLowerCase();
  if (PUBLIC_ENDING.test(words) && !/session[-_]id$/.test(words)) return false;
  return SECRET_NAME.test(words) || CREDENTIAL_NAME.test(words);
}

/** Masks the known secrets, the opaque values of the environment and the credentials of every URL, in free text. */
export function redact(text: string): string {
  return replaceSecrets(text, () => MASK);
}

/**
 * Like `redact`, but also masks the values that a program prints under secret names or in an
 * `Authorization` header. It may have read them from a source that hermes cannot see.
 */
export function redactLog(text: string): string {
  return ignoreColors(text, (plain) =>
    replaceAssignedSecrets(redact(plain), () => MASK, LOGGED_NAME).replaceAll(
      AUTHORIZATION,
      `$1${MASK}`,
    ),
  );
}

/** Like `redact`, for markup and arguments, in which the other secrets are already masked and a short one may occur by coincidence. */
export function redactReport(text: string): string {
  return replaceUrlTokens(
    replaceFound(text, findOpaqueValues(text), () => MASK),
    () => MASK,
  );
}

/** A color may interrupt a secret or follow its name. The lines without a secret keep their colors. */
function ignoreColors(text: string, mask: (plain: string) => string): string {
  if (text.search(COLOR) < 0) return mask(text);
  return text.replaceAll(/.+/g, (line) => {
    const plain = line.replaceAll(COLOR, '');
    const masked = mask(plain);
    return masked === plain ? line : masked;
  });
}

/** Like `redact`, for a command or a version. A password such as `postgres` occurs there by coincidence, and stays. */
export function redactCommand(text: string): string {
  return replaceSecrets(text, (secret) => (ORDINARY_VALUE.test(secret) ? secret : MASK));
}

/** Exempts the opaque values and the users of URLs in this text from masking. */
export function rememberPublic(text: string): void {
  for (const value of [...listOpaqueValues(text), ...(text.match(URL_USER) ?? [])])
    publicValues.add(value);
}

/** Exempts the paths in a flag that may also hold secrets, and the users of its URLs unless they are opaque. */
export function rememberPublicParts(text: string): void {
  const paths = text.split(/[\s="',]/).filter((word) => PATH.test(word));
  rememberPublic([hideOpaqueValues(text, ''), ...paths].join(' '));
}

function findOpaqueValues(text: string): string[] {
  const isPublic = (value: string): boolean =>
    publicValues.values().some((each) => each.includes(value));
  return [...opaqueValues].filter((value) => text.includes(value) && !isPublic(value));
}

/**
 * Masks the known secrets in the strings of a JSON value. Each secret gets a number, so that masked values are equal
 * only if the real ones are.
 */
export function redactValue<T>(value: T): T {
  if (typeof value === 'string') return replaceSecrets(value, numberMask) as T;
  if (Array.isArray(value)) return value.map(redactValue) as T;
  if (!isPlainObject(value)) return value;
  const members = Object.entries(value).map(([name, member]) => [
    name.length < MIN_MASKED_NAME_LENGTH ? name : redactValue(name),
    redactValue(member),
  ]);
  return Object.fromEntries(members) as T;
}

/** Returns whether `redactValue` would change a value. It is much faster if that has few strings. */
export function hasSecret(value: unknown): boolean {
  if (typeof value === 'string') return value.length >= MIN_LENGTH && redact(value) !== value;
  if (Array.isArray(value)) return value.some(hasSecret);
  if (typeof value !== 'object' || value === null) return false;
  return Object.entries(value).some(
    ([name, member]) =>
      (name.length >= MIN_MASKED_NAME_LENGTH && hasSecret(name)) || hasSecret(member),
  );
}

/** Masks the passwords and tokens in the value of `--address`, and remembers them for `redact`. */
export function redactAddresses(addresses: string): string {
  const masked = splitAddresses(addresses).map((address) =>
    address
      .replace(ADDRESS_PASSWORD, maskSecret)
      .replaceAll(SECRET_SETTING, maskSecret)
      .replaceAll(URL_USER, (user) => (isOpaque(user) ? maskSecret(user, '', user) : user))
      .replaceAll(URL_PARAMETER, (match, prefix: string, name: string, value: string) =>
        isOpaque(value) || isCredentialFlag(`-${name}`, value)
          ? maskSecret(match, prefix, value)
          : match,
      ),
  );
  return masked.join(',');
}

function isOpaque(value: string): boolean {
  return !PATH.test(value) && listOpaqueValues(value).length > 0;
}

/** Splits the value of `--address` at the commas that cannot be part of a password. */
export function splitAddresses(addresses: string): string[] {
  return addresses.split(ADDRESS_SEPARATOR);
}

/** Masks the secrets in the arguments of a server, and remembers them for `redact`. */
export function redactArguments(args: readonly string[]): string[] {
  return args.map((arg, i) =>
    isSecretFlag(args[i - 1] ?? '', arg) && !arg.startsWith('--')
      ? maskSecret(arg, '', arg)
      : arg
          .replace(FLAG_WITH_VALUE, (match, flag: string, value: string) =>
            isCredentialFlag(flag, value) ? maskSecret(match, `${flag}=`, value) : match,
          )
          .replace(SECRET_ARGUMENT, maskSecret)
          .replaceAll(SECRET_SETTING, (match, prefix: string, value: string) =>
            PLACEHOLDER.test(value) ? match : maskSecret(match, prefix, value),
          )
          .replaceAll(URL_PASSWORD, maskSecret),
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

/** Masks a command line that is only shown. No replay needs it, so the values that may be credentials are masked too. */
export function redactCommandLine(argv: readonly string[]): string[] {
  const mask = (value: string, flag = ''): string =>
    SECRET_FLAG.test(flag) ||
    (KEY_FLAG.test(flag) && !value.includes('/')) ||
    (/^-[\w.-]+$/.test(flag) && isSecretSetting(flag, value))
      ? MASK
      : value;
  return redactArguments(argv).map((arg, i) => {
    const masked = mask(arg, arg.startsWith('-') ? '' : argv[i - 1])
      .replaceAll(FLAG_IN_SCRIPT, mask)
      .replace(/(?<=^(-[\w.-]+)=).+/s, mask)
      .replace(ACL_PASSWORD, MASK);
    return redactCommand(replaceAssignedSecrets(masked, () => MASK));
  });
}

/** Masks the secrets in flags of hermes that are written as `--name=value`. */
export function redactFlags(flags: readonly string[]): string[] {
  const parts = flags.map((flag) => /^(--[\w-]+=)(.*)$/s.exec(flag) ?? ['', flag, '']);
  // A server's switch such as `--arg=--auth` must not claim the value of the next flag of hermes.
  const values = new Map<string | undefined, string[]>();
  for (const [name, same] of Map.groupBy(parts, ([, each]) => each))
    values.set(name, redactArguments(same.map(([, , value = '']) => value)));
  return parts.map(([, name]) => {
    const value = values.get(name)?.shift() ?? '';
    return `${name}${name === '--address=' ? redactAddresses(value) : value}`;
  });
}

/** Remembers the values of variables such as `PGPASSWORD`, which a client or a server may repeat in an error. */
export function rememberSecrets(env: Readonly<Record<string, string | undefined>>): void {
  for (const [name, value = ''] of Object.entries(env))
    if (isSecretName(name) && !/^(?:true|false|none)$/i.test(value))
      // Logs are masked line by line, and a private key has several lines.
      for (const part of [value, ...value.split(/\r?\n/)]) remember(part);
  rememberLikelySecrets(env);
}

/**
 * Remembers the keys, the passwords and the passwords in connection strings among an application's settings. It skips
 * ordinary values, because development settings have passwords such as `test`. It also remembers their opaque values.
 */
export function rememberLikelySecrets(env: Readonly<Record<string, string | undefined>>): void {
  const learn = (secret: string): string => {
    if (!ORDINARY_VALUE.test(secret) && !PLACEHOLDER.test(secret)) remember(secret);
    return secret;
  };
  for (const [name, given = ''] of Object.entries(env)) {
    const value = String(given);
    if (PATH.test(value) || VERSION_VARIABLE.test(name)) rememberPublic(value);
    else for (const each of listOpaqueValues(value).flatMap(listForms)) opaqueValues.add(each);
    if (isSecretSetting(name, value)) value.split(/\r?\n/).forEach(learn);
    replaceAssignedSecrets(value, learn);
    for (const [, , password = ''] of value.matchAll(URL_PASSWORD)) learn(password);
  }
}

function isSecretSetting(name: string, value: string): boolean {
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

function replaceAssignedSecrets(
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

/**
 * Remembers the strings under secret names in what a client has sent or received: headers, parameters or any JSON. Those
 * that start with `ownPrefix` are the run's keys, which are never secret.
 */
export function rememberCredentials(value: unknown, ownPrefix?: string, name = ''): void {
  // The value may be a library's client, whose members refer to each other.
  const seen = new Set<unknown>();
  const pending: [string, unknown][] = [[name, value]];
  for (const [member, each] of pending) {
    if (typeof each === 'string' && isSecretName(member))
      rememberCredential(member, each, ownPrefix);
    if (typeof each !== 'object' || seen.has(each)) continue;
    seen.add(each);
    if (Array.isArray(each)) for (const element of each) pending.push([member, element]);
    else if (isPlainObject(each)) for (const entry of Object.entries(each)) pending.push(entry);
  }
}

function rememberCredential(name: string, value: string, ownPrefix: string | undefined): void {
  for (const secret of splitCredential(name, value))
    if (secret.length >= MIN_CREDENTIAL_LENGTH && !(ownPrefix && secret.startsWith(ownPrefix)))
      listForms(secret).forEach(addCredential);
}

/** Remembers one form of a credential, such as `followCredentials` reports in another process. */
export function addCredential(form: string): void {
  const [word = ''] = (form.match(WORD) ?? []).toSorted((a, b) => b.length - a.length);
  const forms = credentials.getOrInsertComputed(word, () => new Set());
  if (forms.has(form)) return;
  forms.add(form);
  for (const follower of followers) follower(form);
}

/** Reports each known credential, and each later one until the returned function is called. */
export function followCredentials(follower: (form: string) => void): () => void {
  for (const forms of credentials.values()) for (const form of forms) follower(form);
  followers.add(follower);
  return () => followers.delete(follower);
}

export type SecretLists = Readonly<Record<keyof typeof SHARED_SETS, readonly string[]>>;

const SHARED_SETS = { knownSecrets, opaqueValues, publicValues };

/** Returns what this process knows of the configuration's secrets, for a child process that stores logs. */
export function exportSecrets(): SecretLists {
  return {
    knownSecrets: [...knownSecrets],
    opaqueValues: [...opaqueValues],
    publicValues: [...publicValues],
  };
}

export function importSecrets(lists: SecretLists): void {
  for (const [name, set] of Object.entries(SHARED_SETS))
    for (const value of lists[name as keyof SecretLists]) set.add(value);
}

/** Removes what surrounds the secrets in a header: the scheme of an authorization, and the names and attributes of cookies. */
function splitCredential(name: string, value: string): string[] {
  if (!/cookie$/i.test(name)) return [value.replace(/^(?:Basic|Bearer|Token) +/i, '')];
  const cookies = value.split(/; */, /^set/i.test(name) ? 1 : undefined);
  return cookies.map((cookie) => cookie.replace(/^[^=]*=(?=[^=])/, ''));
}

type Mask = (secret: string, next: string) => string;

function replaceSecrets(colored: string, mask: Mask): string {
  return ignoreColors(colored, (text) => {
    const words = credentials.size === 0 ? [] : new Set(text.match(WORD));
    const candidates = [...words].flatMap((word) => [...(credentials.get(word) ?? [])]);
    const found = [...knownSecrets, ...candidates].filter((secret) => text.includes(secret));
    const masked = replaceFound(text, [...found, ...findOpaqueValues(text)], mask);
    if (!masked.includes('://')) return masked;
    const maskPassword = (match: string, prefix: string, password: string): string =>
      /^\*{3}\d*$/.test(password) ? match : prefix + mask(password, '');
    return replaceUrlTokens(masked.replaceAll(URL_PASSWORD, maskPassword), mask);
  });
}

function replaceFound(text: string, found: readonly string[], mask: Mask): string {
  if (found.length === 0) return text;
  // One secret may contain another, so the longest comes first. A single pass keeps a secret from matching within a mask.
  const sources = found.toSorted((a, b) => b.length - a.length).map(RegExp.escape);
  return text.replaceAll(new RegExp(sources.join('|'), 'g'), (secret, at: number) =>
    isCoincidence(secret, text, at) ? secret : mask(secret, text.charAt(at + secret.length)),
  );
}

function replaceUrlTokens(text: string, mask: Mask): string {
  return text.replaceAll(URL_USER, (user, password: string | undefined) => {
    const isName = password !== undefined && !isOpaque(user);
    return isName || publicValues.has(user) ? user : mask(user, '');
  });
}

/** A mask in `/var/lib/postgresql` would damage the path, and would reveal that the password is `postgres`. */
function isCoincidence(secret: string, text: string, at: number): boolean {
  if (!ORDINARY_VALUE.test(secret)) return false;
  return [IN_PATH, IN_SCHEME_OR_IMAGE].some((pattern) => {
    pattern.lastIndex = at;
    return pattern.test(text);
  });
}

/** A digit that follows the secret must not become part of its number. */
function numberMask(secret: string, next: string): string {
  const number = maskNumbers.getOrInsertComputed(secret, () => maskNumbers.size + 1);
  return `${MASK}${number}${/\d/.test(next) ? '*' : ''}`;
}

function maskSecret(match: string, prefix: string, secret: string): string {
  if (KEY_FILE.test(secret)) return match;
  remember(secret);
  return `${prefix}${MASK}`;
}

function remember(secret: string): void {
  if (secret.trim().length >= MIN_LENGTH)
    for (const form of [...listForms(secret), ...listBase64Forms(secret)]) knownSecrets.add(form);
}

/** Returns the characters that depend only on the secret, for each of its three alignments in a longer encoded text. */
function listBase64Forms(secret: string): string[] {
  const forms = [0, 1, 2].map((offset) => {
    const bytes = [...Array<number>(offset).fill(0), ...new TextEncoder().encode(secret)];
    const encoded = btoa(bytes.map((byte) => String.fromCodePoint(byte)).join(''));
    return encoded.slice(Math.ceil((offset * 4) / 3), Math.floor((bytes.length * 4) / 3));
  });
  return forms
    .filter((form) => form.length >= MIN_BASE64_LENGTH)
    .flatMap((form) => [form, form.replaceAll('+', '-').replaceAll('/', '_')]);
}

/** Returns a secret as it may appear in plain text, in a URL and in JSON. */
function listForms(secret: string): string[] {
  const forms = [secret, JSON.stringify(secret).slice(1, -1)];
  try {
    forms.push(encodeURIComponent(secret));
    forms.push(decodeURIComponent(secret));
  } catch {
    // The secret is not percent-encoded, so it has no decoded form.
  }
  return forms;
}

function isPlainObject(value: unknown): value is object {
  return Object.prototype.toString.call(value) === '[object Object]';
}
