import { Flags } from '../oclif.ts';

/** These flags describe nodes that hermes itself starts. */
const OWN_NODES = ['nodes', 'bin', 'image', 'arg', 'hosts'];

/** Returns the flags for a Compose project and a URL. `exclusive` lists the command's other conflicting flags. */
export function yourClusterFlags(exclusive: readonly string[]) {
  const needsAddress = { dependsOn: ['address'] };
  const needsCompose = { dependsOn: ['compose'] };
  return {
    compose: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'start an isolated copy of this Compose file; may be repeated to merge files',
      exclusive: [...OWN_NODES, ...exclusive, 'cpus', 'memory'],
    }),
    address: Flags.string({
      description:
        "where clients connect: a URL such as 'postgres://app@db*/shop', or host:port,host:port; with --compose the hosts are services, on Kubernetes pods or Services, and otherwise there are no faults",
      exclusive: [...OWN_NODES, ...exclusive],
    }),
    ca: Flags.string({
      ...needsAddress,
      description: "PEM file of the authority that signed the servers' certificates; enables TLS",
    }),
    cert: Flags.string({ ...needsAddress, description: "PEM file of the client's certificate" }),
    key: Flags.string({ ...needsAddress, description: "PEM file of the client's private key" }),
    profile: Flags.string({
      ...needsCompose,
      multiple: true,
      multipleNonGreedy: true,
      description: 'activate this Compose profile; may be repeated',
    }),
    setup: Flags.string({
      ...needsCompose,
      description:
        'shell command to run once after the services start; "docker compose exec" and $HERMES_PROXY reach the copy',
    }),
    'allow-outbound': Flags.boolean({
      ...needsCompose,
      description: 'let the services reach the host and the Internet',
    }),
  };
}
