/** Recognizes the errors with which the mount rejects calls that ext4 supports, in the log of a node that has exited. */

/** Each pattern matches the name of an error, its message in glibc and musl, and its number. */
const PATTERNS = {
  EOPNOTSUPP: /EOPNOTSUPP|ENOTSUP|not supported|unsupported|err(?:no|or)\W{1,3}95\b/i,
  EINVAL: /EINVAL|invalid argument|err(?:no|or)\W{1,3}22\b/i,
  ENOTTY: /ENOTTY|inappropriate ioctl|not a tty|err(?:no|or)\W{1,3}25\b/i,
  EXDEV: /EXDEV|cross-device link|err(?:no|or)\W{1,3}18\b/i,
};

export type UnsupportedError = keyof typeof PATTERNS;

/** The kernel rejects these calls because of the mount, without asking its server. */
const REJECTED_BY_KERNEL = [['a rename or link across the mount point', 'EXDEV']] as const;

export function namesUnsupportedError(log: readonly string[]): boolean {
  return Object.values(PATTERNS).some((pattern) => log.some((line) => pattern.test(line)));
}

/** Returns a rejected call whose error the log names, such as `ioctl (ENOTTY)`. */
export function findNamedCall(
  rejected: ReadonlyMap<string, UnsupportedError>,
  log: readonly string[],
): string | undefined {
  const found = [...rejected, ...REJECTED_BY_KERNEL].find(([, code]) =>
    log.some((line) => PATTERNS[code].test(line)),
  );
  return found && `${found[0]} (${found[1]})`;
}

export function explainUnsupportedCall(call: string): string {
  return `The FUSE mount for disk faults does not support ${call}, and the node's log names that error. To test without the mount, add unable: { power: 'needs ext4', disk: 'needs ext4' } to the target.`;
}
