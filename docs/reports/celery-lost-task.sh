#!/bin/sh
# A Celery worker that is killed while it fetches a task from Redis loses the task.
# Kombu 5.6.2 removes a message with BRPOP, and records it as unacknowledged only in a second request, so neither
# task_acks_late nor the persistence of Redis helps. See https://github.com/celery/celery/issues/4354 and 7950.
#
# A worker looks for expired messages only every 100 s, so a test of Celery needs a `settle` of about three minutes.
#
#     sh celery-lost-task.sh
#
# Needs redis-server, and a python3 that has Celery and redis-py, in PATH. Works in a new directory, on port 54101.
set -eu
dir=$(mktemp -d)
cd "$dir"
redis-server --bind 127.0.0.1 --port 54101 --save '' >redis.log &
server=$!
trap 'kill $server; rm -rf "$dir"' EXIT

cat >tasks.py <<'END'
import time
from celery import Celery
from redis import Redis

redis = Redis(host='127.0.0.1', port=54101)
app = Celery('tasks', broker='redis://127.0.0.1:54101')
app.conf.update(
    task_acks_late=True,
    task_reject_on_worker_lost=True,
    # The polling interval is the timeout of BRPOP, which must not expire while the worker is paused.
    broker_transport_options={'visibility_timeout': 1, 'polling_interval': 60},
)

@app.task
def work(name, seconds):
    if redis.incr(f'started:{name}') == 1:
        time.sleep(seconds)
    redis.incr(f'completed:{name}')
END

cat >test.py <<'END'
import os, signal, subprocess, sys, time
from contextlib import contextmanager
import celery
from tasks import redis, work

def wait_until(condition):
    deadline = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < deadline, 'timeout'
        time.sleep(0.05)

@contextmanager
def run_worker():
    options = ['--concurrency=1', '--without-mingle', '--without-gossip']
    command = [sys.executable, '-m', 'celery', '--quiet', '--app=tasks', 'worker', *options]
    worker = subprocess.Popen(command, start_new_session=True, stderr=subprocess.DEVNULL)
    try:
        wait_until(lambda: redis.info()['blocked_clients'] == 1)
        yield worker
    finally:
        os.killpg(worker.pid, signal.SIGKILL)
        worker.wait()
        wait_until(lambda: redis.info()['blocked_clients'] == 0)

def report(name, title):
    # A worker restores the messages whose visibility timeout has expired when it starts.
    time.sleep(2)
    with run_worker():
        work.delay(f'after-{name}', 0)
        wait_until(lambda: redis.exists(f'completed:after-{name}') and redis.hlen('unacked') == 0)
    completed = int(redis.get(f'completed:{name}') or 0)
    print(f"{title}: completed {completed}, queued {redis.llen('celery')}, unacknowledged {redis.hlen('unacked')}")
    redis.flushall()

print(f'Celery {celery.__version__}')
with run_worker():
    work.delay('control', 60)
    wait_until(lambda: redis.exists('started:control'))
report('control', 'killed while it runs the task')

with run_worker() as worker:
    os.kill(worker.pid, signal.SIGSTOP)
    os.waitpid(worker.pid, os.WUNTRACED)
    work.delay('test', 0)
report('test', 'killed while it fetches the task')
END
until grep -q 'Ready to accept' redis.log; do kill -0 $server; sleep 0.1; done
python3 test.py
