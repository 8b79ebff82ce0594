/** Entry of the container through which clients reach the nodes on a remote engine. It ends when stdin ends. */
import { serveTunnel } from '../tunnel.ts';

void serveTunnel(process.stdin, process.stdout).then(() => process.exit(0));
