import json
import os

import pika
import redis

BUG = os.environ.get("BUG")
store = redis.Redis.from_url(os.environ["REDIS_URL"], decode_responses=True)


def claim(key, order):
    """An order that is delivered again gets the same result."""
    if BUG == "race":
        # Another worker may sell the seat after this check.
        return store.get(key) in (None, order) and store.set(key, order)
    return store.set(key, order, nx=True) or store.get(key) == order


def process(channel, method, properties, body):
    message = json.loads(body)
    seat, order = message["seat"], message["order"]
    store.hset(f"orders:{seat}", order, "ticket" if claim(f"seat:{seat}", order) else "sold out")
    if BUG != "crash":
        channel.basic_ack(method.delivery_tag)


channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
channel.queue_declare("orders", durable=True)
channel.basic_qos(prefetch_count=10)
# With auto_ack, the broker deletes a message as soon as it has sent it.
channel.basic_consume("orders", process, auto_ack=BUG == "crash")
channel.start_consuming()
