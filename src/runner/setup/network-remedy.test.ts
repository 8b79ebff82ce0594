import { expect, test } from 'vitest';
import { USE_NETNS } from '../../cluster/capabilities.ts';
import type { Capabilities } from '../../cluster/system.ts';
import type { Subject } from '../plan/subject.ts';
import { withNetworkRemedy } from './network-remedy.ts';

test('the remedy for a running cluster names no flag that its run rejects', async () => {
  const capabilities = { partition: USE_NETNS } as Capabilities;
  const subject = { target: { needs: {} } } as Subject;
  const { partition } = await withNetworkRemedy(capabilities, { cluster: 'default' }, subject);
  expect(partition).not.toContain('use --runtime');
});
