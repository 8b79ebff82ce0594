/**
 * Gives hunts and shrinking the functions that need the simulator or the reports. Each is loaded on first use, so that a
 * run of a third-party system loads no protocol.
 */
import type { HuntTools } from '../search/hunt/hunt-task.ts';

export const SEARCH_TOOLS: HuntTools = {
  simulatePlan: async (...args) =>
    (await import('../kv/simulate/simulate-plan.ts')).simulatePlan(...args),
  searchSimulated: async (...args) =>
    (await import('../kv/shrink/search-simulated.ts')).searchSimulated(...args),
  drawFailure: async (...args) => (await import('../report/draw-failure.ts')).drawFailure(...args),
  writeReport: async (dir) =>
    (await import('../report/html/read-report.ts')).writeReport(dir, {
      store: dir,
      out: undefined,
    }),
};
