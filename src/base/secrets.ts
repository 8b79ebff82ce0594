/**
 * Keeps secrets out of everything that hermes prints or stores. A secret is first recognized by its position
 * (`secret-rules.ts`). From then on, it is also recognized by its value in free text, such as a log line.
 */
import { hideOpaqueValues, listOpaqueValues } from './opaque-values.ts';
import {
  AUTH_SETTING,
  AUTHORIZATION,
  DIRECTIVE,
  ignoreColors,
  isCoincidence,
  isOpaque,
  isSecretName,
  isSecretSetting,
  KEY_FILE,
  LOGGED_NAME,
  MIN_LENGTH,
  ORDINARY_VALUE,
  PATH,
  PLACEHOLDER,
  PRIVATE_KEY,
  replaceAssignedSecrets,
  replaceInAddresses,
  replaceInArguments,
  replaceLikelyCredentials,
  splitCredential,
  URL_PASSWORD,
  URL_USER,
  VERSION_VARIABLE,
} from './secret-rules.ts';

/** The placeholder that replaces a secret. */
export const MASK = '***';
/** Matches the placeholders of `redactValue`. */
export const NUMBERED_MASK = /\*{3}\d/;

const MIN_CREDENTIAL_LENGTH = 6;
/** A shorter piece of base64 would match other text. */
const MIN_BASE64_LENGTH = 7;
/** Shorter names of members are part of a value's structure, even if they contain a trivial password such as `user`. */
const MIN_MASKED_NAME_LENGTH = 16;

const WORD = /[a-z\d]+/gi;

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

/** Like `redact`, for a command or a version. A password such as `postgres` occurs there by coincidence, and stays. */
export function redactCommand(text: string): string {
  return replaceSecrets(text, (secret) => (ORDINARY_VALUE.test(secret) ? secret : MASK));
}

/** Like `redactLog`, for a server's configuration file. It is only shown, so the values that may be keys are masked too. */
export function redactFile(text: string): string {
  const masked = redactLog(text.replaceAll(PRIVATE_KEY, MASK)).replaceAll(
    DIRECTIVE,
    (line, prefix: string, name: string, value: string) =>
      isSecretSetting(name, value) ? prefix + MASK : line,
  );
  return hideOpaqueValues(masked, '', () => MASK);
}

/** Remembers the named secrets and the private keys of a configuration file, which the server may repeat in its log. */
export function rememberFileSecrets(text: string): void {
  const learn = (secret: string): string => {
    if (![ORDINARY_VALUE, PLACEHOLDER, AUTH_SETTING].some((pattern) => pattern.test(secret)))
      rememberCredential('', secret, undefined);
    return secret;
  };
  replaceAssignedSecrets(text, learn, LOGGED_NAME);
  for (const [, , name = '', value = ''] of text.matchAll(DIRECTIVE))
    if (isSecretSetting(name, value)) learn(value.trim().replace(/^(["'])(.*)\1;?$/, '$2'));
  for (const [, , password = ''] of text.matchAll(URL_PASSWORD)) learn(password);
  for (const [key] of text.matchAll(PRIVATE_KEY)) key.split(/\s+/).forEach(learn);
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
  return replaceInAddresses(addresses, maskSecret);
}

/** Masks the secrets in the arguments of a server, and remembers them for `redact`. */
export function redactArguments(args: readonly string[]): string[] {
  return replaceInArguments(args, maskSecret);
}

/** Masks a command line that is only shown. No replay needs it, so the values that may be credentials are masked too. */
export function redactCommandLine(argv: readonly string[]): string[] {
  return redactArguments(argv).map((arg, i) =>
    redactCommand(replaceLikelyCredentials(arg, argv[i - 1], MASK)),
  );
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
