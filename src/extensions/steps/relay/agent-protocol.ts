/** The agent opens an HTTP/2 stream for each message. Those of a connection carry the bytes of its two sides. */

export type AgentMessage =
  | { readonly type: 'ready' }
  | { readonly type: 'error'; readonly text: string }
  | { readonly type: 'client'; readonly id: number }
  | { readonly type: 'server'; readonly id: number; readonly host: string };

export const HEADER = 'message';

/** A client's stream that ends with these trailers makes the agent reset its connection instead of closing it. */
export const RESET_TRAILERS = { reset: 'true' };

/** The id of the agent's group, by which its own connections are exempt from its rules. */
export const AGENT_GROUP = 29_873;

/** The default limit of 10 MB would reject new connections while others have data queued. */
export const SESSION_OPTIONS = { maxSessionMemory: 1024 };
