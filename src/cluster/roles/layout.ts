/** The roles of the services of a Compose project, or of the pods on Kubernetes. */
import type { NodeName } from '../../base/operation.ts';
import type { NodeGroups } from '../../nemesis/groups.ts';
import type { HostPort } from '../target/address.ts';

export interface Layout extends NodeGroups {
  /** The services that another one waits for to complete. They run once and are not nodes. */
  readonly jobs: readonly string[];
  readonly warnings: readonly string[];
  readonly hasFixedSubnet?: true;
  /** The distinct images of the nodes, which a bug report lists as their versions. */
  readonly images: readonly string[];
  /** The services that clients connect to, each with the host name that the user gave. */
  readonly endpoints: readonly (HostPort & { readonly name: NodeName })[];
}
