/** Names the parts of a state. All elements of a list share one path, as in `state.items[].price`. */
import { isObject } from '../../base/json.ts';
import type { Json } from '../../base/operation.ts';

export const ROOT = 'state';

export function extendPath(path: string, member: string): string {
  return `${path}.${withoutLetters(member)}`;
}

/** The letter of a call depends on the order, so whatever is learned about one call's id must apply to all. */
export function withoutLetters(text: string): string {
  return text.replaceAll(/<[A-Z]>/g, '<id>');
}

/** Returns the value and everything inside it, with the paths. */
export function listParts(value: Json, path = ROOT): [path: string, part: Json][] {
  const inner = Array.isArray(value)
    ? value.flatMap((element: Json) => listParts(element, `${path}[]`))
    : listMembers(value).flatMap(([name, member]) => listParts(member, extendPath(path, name)));
  return [[path, value], ...inner];
}

export function listMembers(value: Json): [name: string, member: Json][] {
  return isObject(value) ? (Object.entries(value) as [string, Json][]) : [];
}

/** Returns whether a test may ignore a path. Nothing would be left without the whole state, or without all of its elements. */
export function isIgnorable(path: string): boolean {
  return /^state(?:\[\])*(?:\.[^.]+)+$/.test(path) && !/\[[^\]]/.test(path);
}

/** An object with generated member names becomes a list of entries, so `.*` also matches `[].value`. */
export function compilePath(pattern: string): RegExp {
  const parts = pattern.split('.*').map((part) => part.split('*').map(RegExp.escape).join('[^.]*'));
  return new RegExp(`^${parts.join(String.raw`(?:\.[^.]*|\[\]\.value)`)}$`);
}
