/** Returns whether a file that starts with this text holds the operations of one client of an etcd robustness test. */
export function isEtcdOperations(prefix: string): boolean {
  // The fields may have been sorted, and those that are null omitted.
  const isRequest =
    /"LeaseGrant"\s*:|"(?:Range|Txn)"\s*:\s*\{\s*"(?:Start|End|Conditions|OperationsOn)/;
  return /^\s*\{[^{}]*"Input"\s*:\s*\{/.test(prefix) && isRequest.test(prefix);
}
