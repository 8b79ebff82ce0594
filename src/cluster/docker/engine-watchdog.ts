/**
 * The last resort for cleaning up a cluster on an engine. A shell waits for this process to exit, for any reason, and
 * then removes whatever remains. After a graceful shutdown it has nothing to do.
 */
import { Watchdog } from '../watchdog.ts';
import { clientEnv, type Engine } from './engine.ts';
import { LABEL } from './labels.ts';

/**
 * The watchdog's shell script. When stdin closes, it acts on the last line. After `done`, cleanup is already complete.
 * After `stop`, it only stops the containers, like `stopAll`. Otherwise it removes the leftover resources in the same
 * order as `removeAll`. It handles one container at a time, which is safe on every version of Docker.
 */
const SCRIPT = `
filter=$1
shift
word=
while read -r line; do word=$line; done
[ "$word" = done ] && exit 0
if [ "$word" = stop ]; then
  for id in $("$@" ps --quiet --filter "$filter"); do "$@" stop "$id"; done
  exit 0
fi
for try in 1 2 3; do
  disks=$("$@" ps --all --quiet --filter "$filter" --filter label=${LABEL.disk}) && [ -z "$disks" ] || "$@" rm --force --volumes $disks
  ids=$("$@" ps --all --quiet --filter "$filter")
  for id in $ids; do "$@" rm --force --volumes "$id"; done
  networks=$("$@" network ls --quiet --filter "$filter") && [ -z "$networks" ] || "$@" network rm $networks
  volumes=$("$@" volume ls --quiet --filter "$filter") && [ -z "$volumes" ] || "$@" volume rm --force $volumes
  images=$("$@" image ls --quiet --filter "$filter") && [ -z "$images" ] || "$@" image rm --force $images
  [ -n "$ids$networks$volumes$images" ] || exit 0
done
`;

/** `id` is the cluster's id, as stored in `LABEL.id`. */
export function startEngineWatchdog(engine: Engine, id: string): Watchdog {
  return new Watchdog(SCRIPT, [`label=${LABEL.id}=${id}`, ...engine.argv([])], clientEnv());
}
