/** The output width: that of the terminal, up to 120 columns, or 80 without a terminal. */
export const COLUMNS = Math.max(40, Math.min(120, process.stdout.columns || 80));
