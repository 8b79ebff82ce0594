/** Tests how the database clients interpret a URL. */
import { expect, test } from 'vitest';
import { UserError } from '../../src/base/user-error.ts';
import { loadUrlTarget } from '../../src/cluster/target/url-target.ts';
import { resolveTls } from '../sql/url-target.ts';

test.each([
  ['postgres://app@db/shop?sslrootcert=ca.pem', 'parameter sslrootcert is not supported'],
  ['postgres://app@db/shop?sslmode=on', 'Invalid sslmode "on": expected disable or prefer'],
  ['mysql://app@db', 'names no database'],
  ['mysql://app@db/shop?charset=latin1', 'parameter charset is not supported'],
  ['mongodb://db/shop?retryWrites=true', 'Invalid retryWrites "true": expected false'],
  ['mongodb://db/shop?w=1', 'parameter w is not supported'],
  ['mongodb://app@db/shop', 'needs a user and a password'],
  ['mongodb://db/shop?authMechanism=MONGODB-X509', 'needs --cert and --tls-key'],
])('rejects %s', async (address, message) => {
  const loading = loadUrlTarget({ address });
  await expect(loading).rejects.toThrow(UserError);
  await expect(loading).rejects.toThrow(message);
});

const MODES = ['disable', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
const ca = 'PEM';

test.each([
  [undefined, undefined, { verify: 'none', optional: true }],
  [undefined, { ca }, { ca, verify: 'full' }],
  ['disable', undefined, undefined],
  ['prefer', { ca }, { ca, verify: 'ca', optional: false }],
  ['require', undefined, { verify: 'none', optional: false }],
  ['require', { ca }, { ca, verify: 'ca', optional: false }],
  ['verify-ca', undefined, { verify: 'ca', optional: false }],
  ['verify-full', undefined, { verify: 'full' }],
])('resolves the TLS mode %s with %j', (mode, certificates, expected) => {
  expect(resolveTls(MODES, mode, certificates)).toEqual(expected);
});

test('rejects certificates if TLS is disabled', () => {
  expect(() => resolveTls(MODES, 'disable', { ca })).toThrow('cannot be used with --ca');
});
