/** The browser substitute for `checkers/analyze/node-logs.ts`. A dropped file has no node logs. */
export async function checkNodeLogs(): Promise<[]> {
  return [];
}
