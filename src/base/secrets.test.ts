import { expect, test } from 'vitest';
import { cases, TEST_SEED } from './cases.case.ts';
import { random } from './random.ts';
import { isSecretName } from './secret-rules.ts';
import {
  redact,
  redactAddresses,
  redactArguments,
  redactFlags,
  redactLog,
  redactReport,
  redactValue,
  rememberCredentials,
  rememberLikelySecrets,
  rememberPublic,
  rememberSecrets,
} from './secrets.ts';

test.each([
  ['a:1,b:2', 'a:1,b:2'],
  ['[::1]:2379', '[::1]:2379'],
  ['postgres://app@db:5432/shop', 'postgres://app@db:5432/shop'],
  ['postgres://app:pw@db:5432/shop', 'postgres://app:***@db:5432/shop'],
  ['redis://:p@s/s,w:rd@a:1,redis://:other@b:2', 'redis://:***@a:1,redis://:***@b:2'],
  ['u:one@a:1,b:2,u:two@c:3', 'u:***@a:1,b:2,u:***@c:3'],
  [
    'postgres://db:5432/shop?user=a&password=xyz&ssl=1',
    'postgres://db:5432/shop?user=a&password=***&ssl=1',
  ],
  ['http://h/?sig=q9W8e7R6t5Y4u3I2o1&token=abc123&dc=eu1', 'http://h/?sig=***&token=***&dc=eu1'],
  ['nats://z9X8c7V6b5N4m3A2s1@h:1', 'nats://***@h:1'],
])('masks the address %s as %s', (address, shown) => {
  expect(redactAddresses(address)).toBe(shown);
});

test.each([
  ['--requirepass=abc --port=1', '--requirepass=*** --port=1'],
  ['--masterauth abc --port 1', '--masterauth *** --port 1'],
  ['-Dssl.keyStore.password=abc', '-Dssl.keyStore.password=***'],
  ['--peer=http://u:abc@host', '--peer=http://u:***@host'],
  ['--auth=trust --private-key=/etc/db.pem', '--auth=trust --private-key=/etc/db.pem'],
  ['--auth=k9Xq40 --auth swordfish --token=marlin', '--auth=*** --auth *** --token=***'],
  ['--auth --client-cert-auth=true', '--auth --client-cert-auth=true'],
  ['-Dssl.clientAuth=need --auth=disabled', '-Dssl.clientAuth=need --auth=disabled'],
  ['--no-auth server.js -auth -port=1', '--no-auth server.js -auth -port=1'],
  ['-auth -password=abc --token -k9Xq44', '-auth -password=*** --token ***'],
  ['--token=k9Xq41 --admin-token k9Xq42', '--token=*** --admin-token ***'],
  ['--auth-token=simple --cluster-token c9Xq43', '--auth-token=simple --cluster-token c9Xq43'],
  ['--skip-password --initial-cluster-token=t', '--skip-password --initial-cluster-token=t'],
])('masks the arguments %s as %s', (args, shown) => {
  expect(redactArguments(args.split(' ')).join(' ')).toBe(shown);
});

test.each([
  [
    'cannot reach mysql://root:a@b@db:3306/x, retrying',
    'cannot reach mysql://root:***@db:3306/x, retrying',
  ],
  ['{"url":"http://n1:2379","by":"me@example"}', '{"url":"http://n1:2379","by":"me@example"}'],
  ['http://n1:2379/users/me@example', 'http://n1:2379/users/me@example'],
])('masks the text %s as %s', (text, shown) => {
  expect(redact(text)).toBe(shown);
});

test('masks secrets in the flags of a config file', () => {
  const flags =
    '--keep --address=u:abc@h:1 --arg=--requirepass --arg=abc --arg=--password=abc --ops=5';
  expect(redactFlags(flags.split(' ')).join(' ')).toBe(flags.replaceAll('abc', '***'));
});

test("a server's switch does not mask the next flag of hermes, and its token does not escape behind one", () => {
  const flags = ['--arg=--auth', '--nodes=3', '--arg=k9Xq39'];
  expect(redactFlags(flags)).toEqual(['--arg=--auth', '--nodes=3', '--arg=***']);
});

test('masks a known secret in free text, including its percent-decoded form', () => {
  redactAddresses('postgres://app:top%20secret@db:1');
  rememberSecrets({ PGPASSWORD: 'from-env', HOME: '/home/me', USE_AUTH: 'true' });
  expect(redact('top secret, from-env, /home/me, true')).toBe('***, ***, /home/me, true');
});

test('recognizes the names of secrets in variables, headers and JSON', () => {
  const secret = `AWS_SECRET_ACCESS_KEY SECRET_KEY SECRET_KEY_BASE MINIO_SECRET_KEY PRIVATE_KEY MYSQL_PWD DB_PASS
    client_token SecretAccessKey secret_key private_key sessionId JSESSIONID x-auth-token X-API-Key Set-Cookie`;
  const plain = `AWS_ACCESS_KEY_ID POSTGRES_PASSWORD_FILE SECRET_NAME secretName PWD OLDPWD DESKTOP_SESSION
    XDG_SESSION_ID SSH_AUTH_SOCK CACHE_BYPASS author pageToken X-Fencing-Token Idempotency-Key key`;
  expect(secret.split(/\s+/).filter((name) => !isSecretName(name))).toEqual([]);
  expect(plain.split(/\s+/).filter(isSecretName)).toEqual([]);
});

test('masks each line of a private key', () => {
  rememberSecrets({ PRIVATE_KEY: 'Zmlyc3QgbGluZQ\nc2Vjb25kIGxpbmU' });
  expect(redact('+ echo c2Vjb25kIGxpbmU')).toBe('+ echo ***');
});

test.each([
  [{ Authorization: 'Bearer eyJhbGc.eyJzdWI.c2lnbg' }, 'eyJhbGc.eyJzdWI.c2lnbg'],
  [{ 'X-API-Key': 'k-12345678' }, 'k-12345678'],
  [{ cookie: 'theme=x; sid=abcdef123456' }, 'abcdef123456'],
  [{ 'set-cookie': ['sid=fedcba654321; SameSite=Strict'] }, 'fedcba654321'],
  [{ user: { password: 'p@ss "w0rd"!' } }, 'p@ss "w0rd"!'],
])('masks the credential in %j wherever it returns', (sent, secret) => {
  rememberCredentials(sent);
  const forms = [secret, encodeURIComponent(secret), JSON.stringify(secret).slice(1, -1)];
  for (const form of forms) {
    expect(redact(`Strict: /users/${form}/x?a=${form}&b.`)).toBe('Strict: /users/***/x?a=***&b.');
    expect(redactValue({ nested: [form] })).toEqual({
      nested: [expect.stringMatching(/^\*{3}\d+$/)],
    });
  }
});

test('never takes a key of the run for a credential', () => {
  rememberCredentials({ 'X-Session': 'fuzz-run-17' }, 'fuzz-run');
  expect(redact('fuzz-run-17')).toBe('fuzz-run-17');
});

test('masked values are equal only if the real ones are', () => {
  const secrets = Array.from({ length: 30 }, (_, i) => `${4000 + i}`);
  for (const SECRET of secrets) rememberSecrets({ SECRET });
  const numbers = Array.from({ length: 50_000 }, (_, i) => String(i));
  const values = [...numbers, ...numbers.slice(3990, 4050).map((n) => `redis://u:${n}@db/`)];
  const masked = redactValue(values);
  expect(new Set(masked).size).toBe(values.length);
  expect(redactValue(values)).toEqual(masked);
  expect(masked).not.toContain('4001');
});

const SETTINGS = [
  ['APP_KEY', '%'],
  ['APP_KEYS', '%'],
  ['AUTH_SALT', '%'],
  ['Jwt__Key', '%'],
  ['AZURE_STORAGE', 'AccountName=shop;AccountKey=%;'],
  ['VAULT_SECRET_ID', '%'],
  ['STRIPE_SECRET_KEY', '%'],
  ['MYSQL_DSN', 'app:%@tcp(db:3306)/shop'],
  ['PG_DSN', "host=db password='%' user=app"],
  ['ConnectionStrings__Default', 'Host=db;Password=%;User Id=app'],
  ['ODBC', 'UID=app;PWD=%;'],
  ['DATABASE_URL', 'postgres://app:%@db/shop'],
];

test.each(SETTINGS)('masks %s in a log by its name, and later by its value', (name, value) => {
  const secret = `made-up-${name}-1`;
  for (const line of [`Error: ${name}=${value}`, JSON.stringify({ [name]: value, n: 1 })])
    expect(redactLog(line.replace('%', secret))).toBe(line.replace('%', '***'));
  expect(redact(secret)).toBe(secret);
  rememberSecrets({ [name]: value.replace('%', secret) });
  expect(redact(secret)).toBe('***');
});

test('leaves ordinary values alone', () => {
  rememberLikelySecrets({ DB_PASSWORD: 'postgres', MAIL_PASSWORD: 'null', SHARD_KEY: 'user_id' });
  const text = `postgres null SHARD_KEY=user_id token=expired auth=trust pass=12 password=null PWD=/srv/app
    QUEUE_KEY=jobs:pending:high order_key=fuzz-abcdef-12 TLS_KEY=/etc/ssl/server.key password: too short`;
  expect(redactLog(text)).toBe(text);
  expect(redactLog('DB_PASSWORD=postgres')).toBe('DB_PASSWORD=***');
});

/** A pattern that backtracks exponentially would exceed the timeout of the test. */
test('masks a setting after repetitions of any tokens', () => {
  const source = random(TEST_SEED);
  const tokens = String.raw`password|A_KEY|key|=|:|'|"|\|;|,|/|a|1| |@|@tcp(|$`.split('|');
  for (let i = 0; i < cases(300); i++) {
    const noise = Array.from({ length: source.between(1, 6) }, () => source.pick(tokens)).join('');
    const text = `${noise.repeat(source.pick([1, 3, 200]))}\nAPI_TOKEN=made-up-7`;
    expect(redactLog(text)).toMatch(/\nAPI_TOKEN=\*{3}$/);
  }
});

test('the URL of a remote webhook is a secret', () => {
  rememberSecrets({
    CHAT_WEBHOOK_URL: 'https://hooks.example/T1/abc123',
    WEBHOOK_URL: 'http://localhost:1/in',
  });
  expect(redact('https://hooks.example/T1/abc123 http://localhost:1/in')).toBe(
    '*** http://localhost:1/in',
  );
});

test('masks a known secret at every alignment in base64', () => {
  const secret = 'made-up?>>base64~~';
  rememberSecrets({ MAIL_API_KEY: secret });
  for (const encoding of ['base64', 'base64url'] as const)
    for (const before of ['', 'a', 'ab', 'shop:'])
      for (const after of ['', '"}']) {
        const text = Buffer.from(before + secret + after).toString(encoding);
        expect(redact(text)).toMatch(/^.{0,7}\*{3}.{0,6}$/);
      }
});

test.each([
  String.raw`'Authorization: Basic %\r\n' +`,
  "[ 'Authorization', 'Bearer %' ]",
  '> proxy-authorization: Token %',
  'Authorization: %',
])('masks unknown credentials in the log line %s', (line) => {
  expect(redactLog(line.replace('%', 'dW5rbm93bjp1bmtub3du=='))).toBe(line.replace('%', '***'));
});

test('leaves prose about authorization alone', () => {
  const text = 'Basic authentication failed; authorization: permission required.';
  expect(redactLog(text)).toBe(text);
});

test.each([
  ['https://k3y@host/1', 'https://***@host/1'],
  ['nats://token@host', 'nats://***@host'],
  ['https://k3y:@host', 'https://***:@host'],
  ['https://ghp_a1B2c3D4e5F6g7H8i9:x-oauth-basic@host', 'https://***:***@host'],
  ['https://user:hunter9@host', 'https://user:***@host'],
  ['postgres://app@db ssh://git@host https://host/@me', undefined],
  ['  password: swordfish', '  password: ***'],
  ['api_key: k3yk3yk3y # staging', 'api_key: *** # staging'],
  ['password = swordfish', 'password = ***'],
  ['"password" :  "swordfish"', '"password" :  "***"'],
  ['{Host:db Password:swordfish Port:1}', '{Host:db Password:*** Port:1}'],
  ['sessionid:0x100000abc at auth:8080 in crate::password::verify', undefined],
  ['invalid password: authentication failed', undefined],
  ['closing session: 0x100000abc', undefined],
  ['cannot refresh the token: java.lang.NullPointerException', undefined],
])('a log shows %s as %s', (line, shown = line) => {
  expect(redactLog(line)).toBe(shown);
});

test('masks the opaque values of the environment everywhere', () => {
  rememberSecrets({ BILLING: 'sk_live_q1W2e3R4t5Y6u7I8o9', REGION: 'europe-west1-production' });
  const text = 'sk_live_q1W2e3R4t5Y6u7I8o9 in europe-west1-production';
  for (const mask of [redact, redactLog, redactReport])
    expect(mask(text)).toBe('sk_live_*** in europe-west1-production');
  expect(redactValue(text)).toMatch(/^sk_live_\*{3}\d+ in/);
});

test('colors hide no secret, and stay in the other lines', () => {
  rememberSecrets({ SECRET: 'made-up-colored' });
  rememberCredentials({ token: 'madeUpSession9' });
  const source = random(TEST_SEED);
  const lines = [
    'using made-up-colored',
    'got madeUpSession9',
    "{ password: 'made-up-8' }",
    'pwd=made-up-8',
  ];
  for (let i = 0; i < cases(200); i++) {
    const line = source.pick(lines);
    const color = `${source.pick(['\u001B', String.raw`\u001b`, String.raw`\x1B`])}[1;32m`;
    const colored = line.replaceAll(/(?:)/g, () => (source.chance(1, 4) ? color : ''));
    expect(redactLog(`${color}ready\n${colored}`)).toBe(`${color}ready\n${redactLog(line)}`);
    expect(redactLog(line)).toContain('***');
  }
});

test('keeps the opaque values that are part of a path, a version or a command', () => {
  const [build, commit, image] = ['1', '2', '3'].map((digit) => `${digit}f`.repeat(12));
  rememberSecrets({ BUILD: build, WORKSPACE: `/builds/${build}/app`, GIT_SHA: commit, ID: image });
  rememberPublic(`--image shop:${image} --address redis://reader@cache`);
  const text = `/builds/${build}/app/main.js 1.2+${commit} shop:${image} redis://reader@cache`;
  expect(redactLog(text)).toBe(text);
});

test.each([
  ['/var/lib/%ql/data ./%.conf node_modules/%/index.js', undefined],
  ['image %:16.4, library/%:latest', undefined],
  ['%://db:5432/%', undefined],
  ['mysql -p% --host db', 'mysql -p*** --host db'],
  ['login as admin/% failed', 'login as admin/*** failed'],
  ['redis://%@db/0 redis://:%@db/0', 'redis://***@db/0 redis://:***@db/0'],
  ['/root/.pgpass:db:5432:app:%', '/root/.pgpass:db:5432:app:***'],
])('a password that is a word stays only in paths and images: %s', (line, shown = line) => {
  rememberSecrets({ DB_PASSWORD: 'walrus' });
  expect(redactLog(line.replaceAll('%', 'walrus'))).toBe(shown.replaceAll('%', 'walrus'));
});
