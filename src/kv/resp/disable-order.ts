import type { RespClient } from '../../cluster/target/resp-client.ts';

/**
 * Opts out of the order of a connection, for a client that sends one command at a time and continues after an unknown
 * outcome. The reply is ignored, because a paused replica sends none.
 */
export function disableOrder(client: RespClient): RespClient {
  client.request(['HERMES', 'ORDER', 'OFF']).catch(() => {});
  return client;
}
