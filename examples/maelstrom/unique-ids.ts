#!/usr/bin/env node
/** A node for `-w unique-ids`. Injectable bug: `wrong` omits the node's name from the IDs, so they collide. */
import { bug, node, serve } from './node.ts';

let count = 0;
serve({ generate: () => ({ id: bug === 'wrong' ? ++count : `${node.id}-${++count}` }) });
