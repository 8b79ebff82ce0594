/** Interprets the errors of a test's calls, which may come from any client library. */
import { describeError } from '../../base/client-error.ts';
import { locateAssertion } from '../../base/modules/user-exception.ts';
import { Definite } from '../../base/operation.ts';
import { CONNECTION_ERROR } from '../../base/outcomes.ts';
import { redact, redactLog, rememberCredentials } from '../../base/secrets.ts';
import { truncate } from '../../base/truncate.ts';
import { findRequestLine, isHttpFailure } from './http-client.ts';

interface CallError extends Error {
  readonly status?: unknown;
  readonly body?: unknown;
  readonly code?: unknown;
}

const SERVER_ERROR = /\b(?:HTTP|status(?: code)?) 5\d\d\b/i;
const MAX_BODY_LENGTH = 200;
const MAX_PAGE_LENGTH = 100_000;

export function isConnectionError(error: unknown): boolean {
  return listCauses(error).some(({ message, code }) =>
    CONNECTION_ERROR.test(`${String(code)} ${message}`),
  );
}

/** Returns whether a call ended with a 5xx response, a timeout or a connection error. */
export function isUnavailability(error: unknown): boolean {
  if (error instanceof Definite && !isHttpFailure(error)) return false;
  if (locateAssertion(error) !== undefined) return false;
  const status = findResponse(error)?.status as number | undefined;
  if (status !== undefined) return status >= 500;
  return (
    isConnectionError(error) ||
    listCauses(error).some(
      (each) => isHttpFailure(each) || isTimeout(each) || SERVER_ERROR.test(each.message),
    )
  );
}

/** Describes an error with the start of its response's body, if it has one. */
export function describeFailure(error: unknown): string {
  if (isTimeoutError(error)) return 'timeout';
  const { body = null } = findResponse(error) ?? {};
  if (body === null) return describeError(error);
  rememberCredentials(body);
  const text = redactLog(
    typeof body === 'string' ? stripMarkup(body) : JSON.stringify(body),
  ).trim();
  return `${describeError(error)}: ${truncate(text.replaceAll(/\s+/g, ' '), MAX_BODY_LENGTH)}`;
}

/** Describes an error together with the request that caused it, if `http` sent that. */
export function describeRequestFailure(error: unknown): string {
  const line = listCauses(error).map(findRequestLine).find(Boolean);
  return `${line === undefined ? '' : `${redact(line)}: `}${describeFailure(error)}`;
}

export function isTimeoutError(error: unknown): boolean {
  return listCauses(error).some(isTimeout);
}

/** The start of a framework's error page consists of tags and styles. */
function stripMarkup(body: string): string {
  if (!/^\s*<(?:!doctype|html)/i.test(body)) return body;
  const page = body.slice(0, MAX_PAGE_LENGTH);
  return page.replaceAll(/<(style|script)\b[^]*?(?:<\/\1>|$)|<[^<>]*>|&nbsp;/gi, ' ');
}

function isTimeout({ name }: Error): boolean {
  return name === 'TimeoutError';
}

function findResponse(error: unknown): CallError | undefined {
  return listCauses(error).find(({ status }) => typeof status === 'number');
}

function listCauses(error: unknown): CallError[] {
  const causes: CallError[] = [];
  for (let each = error; each instanceof Error && !causes.includes(each); each = each.cause)
    causes.push(each);
  return causes;
}
