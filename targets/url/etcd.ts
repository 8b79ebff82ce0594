/** The client for `etcd://` and `etcds://` URLs. It uses the JSON gateway of the v3 API. */
import {
  LoginError,
  type NodeInfo,
  type Target,
  type UrlSettings,
  UserError,
} from '../../src/cluster/target-api.ts';
import { etcdClient } from '../etcd.ts';
import type { Access } from '../etcd/client.ts';
import { rethrowCertificateAlert } from '../shared/dial-tls.ts';

/** With authentication enabled, the gateway also rejects a client certificate that has a common name. */
const LOGIN_REJECTED =
  /etcdserver: (?:authentication failed|user name is empty|permission denied).*|CommonName of client.*/;

export default function etcd(settings: UrlSettings): Target {
  const { user: name, password = '', path, parameters, tls } = settings;
  if (path !== '' || Object.keys(parameters).length > 0)
    throw new UserError('an etcd URL takes neither a path nor parameters.', 'Remove them.');
  if (name === undefined && password !== '')
    throw new UserError(
      'etcd needs a user together with the password.',
      'Name the user in the URL (etcd://root@host), or set ETCDCTL_USER.',
    );
  const login = name !== undefined && { login: { name, password, tokens: new Map() } };
  return inMode('linearizable', { tls, ...login });
}

function inMode(mode: string, access: Access): Target {
  const client = etcdClient(mode, access);
  const ready = (node: NodeInfo, signal: AbortSignal): Promise<void> =>
    client.ready(node, signal).catch((error: Error) => {
      const [reason] = LOGIN_REJECTED.exec(error.message) ?? [];
      if (reason === undefined) return rethrowCertificateAlert(error);
      throw new LoginError(
        `${node.name} rejected the login: ${reason}.`,
        'Check the user and password in the URL, or set ETCDCTL_USER. The user needs access to the prefix hermes_.',
      );
    });
  return {
    ...client,
    inMode: (other) => inMode(other, access),
    ready,
    // The leader may not be among the addresses, but a linearizable read succeeds only if there is one.
    settled: async (nodes, signal) => {
      await Promise.all(nodes.map((node) => client.ready(node, signal)));
    },
  };
}
