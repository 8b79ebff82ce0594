/** The browser substitute for `report/columns.ts`. The browser wraps lines itself. */
export const COLUMNS = 10_000;
