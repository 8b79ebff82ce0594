import type { IptablesName } from '../netns/site.ts';
import type { Privilege } from '../netns/unshare.ts';

/**
 * A remote machine that runs nodes. It is reached through the user's `ssh` and has Node and hermes installed. The value
 * is JSON-serializable.
 */
export interface RemoteHost {
  /** The host's name in the user's SSH configuration. */
  readonly name: string;
  /** The path of Node on the host. */
  readonly node: string;
  /** The directory on the host that is the root of the files from `programFiles`. */
  readonly program: string;
  /** How network namespaces are created on the host. If it is omitted, nodes run as plain processes. */
  readonly netns?:
    | {
        readonly privilege: Privilege;
        /** Whether namespaces are created through `sudo -n`. */
        readonly sudo: boolean;
        readonly iptables: IptablesName;
      }
    | undefined;
}
