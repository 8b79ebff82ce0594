/** The client for `nats://` URLs, and for `tls://`, which is how NATS writes a URL that requires TLS. */
import { type Target, type UrlSettings, UserError } from '../../src/cluster/target-api.ts';
import { natsClient } from '../nats/client.ts';
import type { Login } from '../shared/login.ts';
import { parseParameters } from '../shared/url-parameters.ts';

export default function nats({ user, password, path, parameters, tls }: UrlSettings): Target {
  if (path !== '') throw new UserError('a NATS URL takes no path.', 'Remove it.');
  const { replicas } = parseParameters(parameters, { replicas: ['1', '2', '3', '4', '5'] });
  // Other NATS clients read such a user as a token, but hermes masks only passwords in what it stores.
  if (user !== undefined && password === undefined)
    throw new UserError(
      'the NATS URL has a user but no password.',
      'Set NATS_PASSWORD. To log in with a token, omit the user and give the token as the password.',
    );
  const login: Login = { user, password, tls: tls && { ...tls, verify: 'full' } };
  const inMode = (mode: string): Target => ({
    ...natsClient(mode, login, replicas === undefined ? undefined : Number(replicas)),
    inMode,
  });
  return inMode('leader');
}
