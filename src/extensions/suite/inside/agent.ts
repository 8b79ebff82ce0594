/** The entry point of the container that serves a suite's volume on stdin and stdout. It exits when stdin closes. */
import { createObjectHandler, Rpc } from '../../../cluster/control/rpc.ts';
import { SuiteVolume, VOLUME } from '../suite-volume.ts';

const handler = createObjectHandler(new SuiteVolume(VOLUME.root));
void new Rpc(process.stdin, process.stdout, handler).closed.then(() => process.exit(0));
