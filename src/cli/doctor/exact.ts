/** Checks the programs that `--exact` needs and, on request, that QEMU is deterministic. */
import type { UserError } from '../../base/user-error.ts';
import { findKernel, findQemu } from '../../extensions/exact/host-programs.ts';
import { failed, type Finding, passed } from './finding.ts';

/** With `boots`, the finding is a requirement, and takes about half a minute. */
export async function examineExact(boots: boolean): Promise<Finding> {
  try {
    const qemu = findQemu();
    const kernel = findKernel();
    const found = `QEMU ${(await qemu).version} with Linux ${kernel.version}`;
    if (!boots) return passed('clusters', 'exact', `${found}; --exact tests them`);
    const { bootProbe } = await import('../../extensions/exact/test-determinism.ts');
    const { signal } = new AbortController();
    const [calm, disturbed] = await Promise.all([
      bootProbe(false, signal),
      bootProbe(true, signal),
    ]);
    return calm === disturbed
      ? passed('clusters', 'exact', `${found} reached the same state twice`, true)
      : failed(
          'clusters',
          'exact',
          `${found} is not deterministic: ${calm}, but then ${disturbed}`,
          "Use another build, such as Debian 12's QEMU 7.2.",
          true,
        );
  } catch (error) {
    const { message, hint = 'Only --exact needs this.' } = error as UserError;
    return failed('clusters', 'exact', message, hint, boots);
  }
}
