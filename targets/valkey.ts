/** The target for Valkey with Sentinel, which differs from Redis only in the name of its executable. */
import { withSentinel } from './redis.ts';

export default withSentinel('valkey');
