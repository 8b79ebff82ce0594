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

export function compilePath(pattern: string): RegExp {
  return new RegExp(`^${pattern.split('*').map(escapeRegExp).join('[^.]*')}$`);
}

export function escapeRegExp(text: string): string {
  return text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&');
}
