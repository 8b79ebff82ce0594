/** The files through which the programs of a suite communicate with hermes. Each service has a directory of its own. */

/** The mount point of that directory. library.s contains this path too. */
export const SUITE_DIRECTORY = '/.hermes';
export const LIBRARY_PATH = '/usr/lib/libvoidstar.so';
export const TEMPLATES_DIRECTORY = '/opt/antithesis/test/v1';

export const SUITE_FILES = {
  /** The library appends to this file, and programs without an SDK to the next one. */
  library: 'library.jsonl',
  sdk: 'sdk.jsonl',
  /** The file that an SDK truncates and writes to if it cannot load the library. */
  local: (command = 'service'): string => `local-${command}.jsonl`,
  /** The state of the library's random numbers. */
  random: (command?: string): string => (command === undefined ? 'random' : `random-${command}`),
  stopFaults: 'stop-faults',
  /** This file appears when the faults have been healed for a request of `stopFaults`. */
  healed: (request: string): string => `healed-${request}`,
} as const;

/** The variable that marks the processes of a command. */
export const COMMAND_VARIABLE = 'HERMES_COMMAND';

/** Returns only when the faults are healed, which may take seconds, so that the caller gets its whole quiet period. */
export const STOP_FAULTS_SCRIPT = `#!/bin/sh
echo "{\\"hermes_stop_faults\\":{\\"seconds\\":\\"$1\\",\\"request\\":$$}}" >> ${SUITE_DIRECTORY}/${SUITE_FILES.library}
until [ -e ${SUITE_DIRECTORY}/${SUITE_FILES.healed('$$')} ]; do sleep 0.1 2> /dev/null || sleep 1 || exit; done
rm -f ${SUITE_DIRECTORY}/${SUITE_FILES.healed('$$')}
`;

export const SERVICE_VARIABLES: Readonly<Record<string, string>> = {
  ANTITHESIS_OUTPUT_DIR: SUITE_DIRECTORY,
  ANTITHESIS_SDK_LOCAL_OUTPUT: `${SUITE_DIRECTORY}/${SUITE_FILES.local()}`,
  ANTITHESIS_STOP_FAULTS: `${SUITE_DIRECTORY}/${SUITE_FILES.stopFaults}`,
};

export function listCommandVariables(id: string): Record<string, string> {
  return {
    [COMMAND_VARIABLE]: id,
    HERMES_RANDOM: `${SUITE_DIRECTORY}/${SUITE_FILES.random(id)}`,
    ANTITHESIS_SDK_LOCAL_OUTPUT: `${SUITE_DIRECTORY}/${SUITE_FILES.local(id)}`,
  };
}
