/** The types of the JSON documents, whose fields `api.test.ts` pins. */
export type { BenchDocument } from './bench/document.ts';
export type { CheckDocument } from './checkers/analyze/check-document.ts';
export type { ShardDocument } from './cli/merge/merge-shards.ts';
export type { HuntResult } from './search/hunt/hunt-result.ts';
export type { Results } from './runner/run/results.ts';
export type { UnreadDocument } from './report/check-report.ts';
export type { ConversionResult } from './report/convert-history.ts';
export type { ReportDocument } from './report/html/read-report.ts';
