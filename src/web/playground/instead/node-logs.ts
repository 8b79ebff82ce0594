/** `checkers/analyze/node-logs.ts` in a browser: beside a dropped file lie no logs. */
export async function judgeNodeLogs(): Promise<[]> {
  return [];
}
