#!/usr/bin/env node
/**
 * A node for `-w echo`. Injectable bugs: `wrong` corrupts every fifth response, and `chatty` adds an unexpected field.
 */
import { bug, serve } from './node.ts';

let count = 0;
serve({
  echo: ({ echo, msg_id: id }) => ({
    echo: bug === 'wrong' && ++count % 5 === 0 ? 'what?' : echo,
    ...(bug === 'chatty' && { asked: id }),
  }),
});
