/** Parses the JSON messages that the Antithesis SDKs write. Other programs write them by hand, so any field may be missing. */
import { truncate } from '../../base/truncate.ts';
import type { ReportedAssertion } from '../../checkers/suite/suite-events.ts';

export type Message = { readonly service: string } & (
  | ({ readonly type: 'assert' } & ReportedAssertion)
  | { readonly type: 'setup' | 'event' }
  /** A program writes to the SDK's local file instead of calling the library. */
  | { readonly type: 'local' }
  | { readonly type: 'quiet'; readonly seconds: number; readonly request: string }
  | { readonly type: 'unreadable'; readonly line: string }
);

type Fields = Readonly<Record<string, unknown>>;

const MAX_TEXT_LENGTH = 8192;
/** These messages are hints for another search, and the version of the SDK. */
const IGNORED = ['antithesis_guidance', 'antithesis_sdk'];
/** Strings are matched too, so that their contents are skipped. */
const STRING_OR_NON_FINITE = /"[^"\\]*(?:\\.[^"\\]*)*"|NaN|-?Infinity/g;

/** Returns undefined for a line that does not concern hermes. */
export function parseMessage(line: string, service: string): Message | undefined {
  if (line.trim() === '') return undefined;
  const unreadable: Message = {
    type: 'unreadable',
    service,
    line: shorten(line.replaceAll(/\n\s*/g, ' ')),
  };
  const message = parseObject(line);
  if (message === undefined) return unreadable;
  if ('antithesis_assert' in message) {
    const fields = toFields(message['antithesis_assert']);
    return isAssertion(fields) ? toAssertion(fields, service) : unreadable;
  }
  if (toFields(message['antithesis_setup'])['status'] === 'complete')
    return { type: 'setup', service };
  if ('hermes_stop_faults' in message) {
    const { seconds, request } = toFields(message['hermes_stop_faults']);
    const period = Number.parseFloat(String(seconds)) || 0;
    return { type: 'quiet', service, seconds: period, request: String(Number(request)) };
  }
  return IGNORED.some((name) => name in message) ? undefined : { type: 'event', service };
}

export function parseObject(line: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(quoteNonFinite(line));
    return value === toFields(value) ? toFields(value) : undefined;
  } catch {
    return undefined;
  }
}

/** Python writes `NaN` and `Infinity`, which JSON does not allow. */
function quoteNonFinite(text: string): string {
  if (!/NaN|Infinity/.test(text)) return text;
  return text.replaceAll(STRING_OR_NON_FINITE, (token) =>
    token.startsWith('"') ? token : `"${token}"`,
  );
}

/** The Python SDK passes on any value as the condition, so Python's rules of truth apply. */
function readCondition(condition: unknown): boolean | undefined {
  // Python considers this string true, but a script that has quoted its boolean means the opposite.
  if (condition === undefined || (typeof condition === 'string' && /^false$/i.test(condition)))
    return undefined;
  return typeof condition === 'object'
    ? Object.keys(condition ?? {}).length > 0
    : Boolean(condition);
}

function isAssertion({ assert_type: type, message, id, hit = true, condition }: Fields): boolean {
  if (typeof (message ?? id) !== 'string' || typeof hit !== 'boolean') return false;
  if (type === 'reachability') return true;
  return (
    (type === 'always' || type === 'sometimes') && (!hit || readCondition(condition) !== undefined)
  );
}

function toAssertion(fields: Fields, service: string): Message | undefined {
  const { assert_type: type, hit = true, must_hit: mustHit, condition, details } = fields;
  // An `alwaysOrUnreachable` that is only declared demands nothing.
  if (type === 'always' && !hit && mustHit === false) return undefined;
  const reachability = mustHit === false ? 'unreachable' : 'reachable';
  const kind = type === 'always' || type === 'sometimes' ? type : reachability;
  const message = shorten(
    String(fields['message'] ?? fields['id'])
      .replaceAll(/\s+/g, ' ')
      .trim(),
  );
  const outcome = decideOutcome(kind, hit === true, readCondition(condition) === true);
  const assertion = { type: 'assert', service, kind, message, outcome } as const;
  if (outcome !== 'violated') return assertion;
  const { file, begin_line: line } = toFields(fields['location']);
  const text = JSON.stringify(details ?? {});
  return {
    ...assertion,
    ...(typeof file === 'string' &&
      file !== '' && { location: shorten(typeof line === 'number' ? `${file}:${line}` : file) }),
    ...(text !== '{}' && { details: shorten(text) }),
  };
}

function decideOutcome(
  kind: ReportedAssertion['kind'],
  hit: boolean,
  condition: boolean,
): ReportedAssertion['outcome'] {
  if (kind === 'unreachable') return hit ? 'violated' : 'held';
  if (!hit) return 'unreached';
  if (condition || kind === 'reachable') return 'held';
  return kind === 'always' ? 'violated' : 'unreached';
}

function toFields(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}

function shorten(text: string): string {
  return truncate(text, MAX_TEXT_LENGTH);
}
