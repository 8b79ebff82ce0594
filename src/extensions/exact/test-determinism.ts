/** Tests whether this machine's QEMU is deterministic, with a small guest whose processes race against timers. */
import { join } from 'node:path';
import { describeScriptImage } from './guest-image.ts';
import { findQemu } from './host-programs.ts';
import { PAUSE_SLOT } from './protocol.ts';
import { createWorkDirectory } from './snapshot-cache.ts';
import { takeSnapshot } from './take-snapshot.ts';

/** The kernel's random numbers depend on the time of every interrupt, so they expose the smallest difference. */
const SCRIPT = `report() { echo "{\\"type\\":\\"phase\\",\\"text\\":\\"$1\\"}" >/dev/vport0p1; }
report started
for pause in 100 170 310 1100; do
  (for i in $(seq 40); do usleep $pause; cat /proc/uptime /proc/sys/kernel/random/uuid; done >>/witness) &
done
wait
report $(cat /witness /proc/sys/kernel/random/uuid | sha256sum | head -c 16)
devmem $(head -c 18 /sys/bus/pci/devices/0000:00:0${PAUSE_SLOT}.0/resource) 8 1`;

/** Boots a guest and returns a description of its final state. With `disturbs`, QEMU's main thread is kept busy. */
export async function bootProbe(disturbs: boolean, signal: AbortSignal): Promise<string> {
  using work = createWorkDirectory();
  const image = await describeScriptImage(SCRIPT);
  const inputs = { qemu: await findQemu(), image: image.sha256, cluster: '', memoryMb: 256 };
  let witness = '';
  const onPhase = (text: string): void => void (witness = text);
  const recipe = { inputs, image, message: undefined, disturbs };
  const saved = await takeSnapshot(recipe, join(work.path, 'probe'), { onPhase, signal });
  return `${witness} after ${saved.instructions} instructions and ${saved.clockNs} ns`;
}
