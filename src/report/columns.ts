/** The output width: 80 columns, or less on a narrower terminal. */
export const COLUMNS = Math.max(40, Math.min(80, process.stdout.columns || 80));
