/** Converts view, lease and suspicion events into trace annotations. */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeRef } from '../../../base/operation.ts';
import type { ProtocolEvent } from '../machine.ts';
import { type View, printView } from '../membership.ts';
import type { Annotation } from '../annotation.ts';
import { formatNotice } from './notice.ts';

export function annotateEvent(event: ProtocolEvent): Annotation | undefined {
  switch (event.type) {
    case 'install':
    case 'leave': {
      const { view } = event.detail as { readonly view: View };
      const members = [...view.full, ...view.shadow].map(({ id }) => nodeName(id));
      return { type: 'view', epoch: view.epoch, members, text: printView(view) };
    }
    case 'serves':
      return { type: 'lease', held: true };
    case 'lapse':
      return { type: 'lease', held: false };
    case 'drop':
      return note('drops a message from another view', event.key);
    case 'suspect':
      return note(`suspects ${nodeName((event.detail as NodeRef).id)}`);
    case 'lost':
    case 'found':
      return note(formatNotice(event) ?? event.type);
    default:
      return undefined;
  }
}

function note(text: string, key?: string): Annotation {
  return { type: 'note', text, ...(key !== undefined && { key }) };
}
