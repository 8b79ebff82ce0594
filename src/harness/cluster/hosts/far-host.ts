/** What is known of another machine. */
import type { IptablesName } from '../netns/fault-rules.ts';
import type { Privilege } from '../netns/unshare.ts';

/** A machine on which nodes run: reached by the user's own `ssh`, with Node and this program on it. JSON-able. */
export interface FarHost {
  /** As the user's ssh configuration has it. */
  readonly name: string;
  /** Path of Node there. */
  readonly node: string;
  /** Folder there that has the files of `programFiles`: it stands for `/` in their paths. */
  readonly program: string;
  /** How nodes there get a network of their own; absent: they are plain processes. */
  readonly netns?: {
    readonly privilege: Privilege;
    /** True: by `sudo -n`, which the user may use there. */
    readonly sudo: boolean;
    readonly iptables: IptablesName;
  };
}
