/** Reports whether disk and clock faults can be injected into third-party systems that run on this machine. */
import { capitalize } from '../../base/format.ts';
import { probeLocalMachine } from '../../cluster/local/machine-support.ts';
import { failed, passed, type Finding } from './finding.ts';

export async function examineMachineFaults(): Promise<Finding[]> {
  const { mount, clock } = await probeLocalMachine();
  return [
    toFinding('fuse', mount, 'power loss and disk faults work on any system'),
    toFinding('vdso', clock, "the clocks of any system's processes can be moved"),
  ];
}

/** A reason may end with a fix, after a semicolon. */
function toFinding(name: string, support: true | string, description: string): Finding {
  if (support === true) return passed('faults', name, description);
  const [cause = '', fix = 'use Linux on x86-64 for these faults'] = support.split('; ');
  return failed('faults', name, cause, `${capitalize(fix)}.`);
}
