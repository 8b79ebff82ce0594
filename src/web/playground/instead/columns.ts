/** `report/columns.ts` in a browser, which breaks lines by itself. */
export const COLUMNS = 10_000;
