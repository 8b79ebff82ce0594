#!/usr/bin/env python3
"""
A client written in another language. hermes starts one process per client and sends it requests in
Maelstrom's protocol. This one talks to etcd's JSON gateway, using only the Python standard library.

    hermes fuzz --target etcd --client examples/client/client.py --workload rmw
"""
import base64, http.client, json, os, sys

HOST, PORT = os.environ["HERMES_ADDRESS"].rsplit(":", 1)
KEY_DOES_NOT_EXIST, PRECONDITION_FAILED, TEMPORARILY_UNAVAILABLE, CRASH = 20, 22, 11, 13


class RequestError(Exception):
    """An error response. CRASH is indeterminate; any other code means that the request had no effect."""


def b64(value):
    return base64.b64encode(json.dumps(value).encode()).decode()


def call(method, body):
    connection = http.client.HTTPConnection(HOST, int(PORT))
    try:
        connection.connect()
    except OSError as error:
        raise RequestError(TEMPORARILY_UNAVAILABLE, str(error))
    try:
        connection.request("POST", "/v3/kv/" + method, json.dumps(body))
        response = connection.getresponse()
        result = json.load(response)
    except (OSError, ValueError, http.client.HTTPException) as error:
        raise RequestError(CRASH, str(error))
    if response.status != 200:
        raise RequestError(CRASH, result.get("error", ""))
    return result


def read(key):
    found = call("range", {"key": key}).get("kvs")
    if not found:
        raise RequestError(KEY_DOES_NOT_EXIST, "")
    return json.loads(base64.b64decode(found[0]["value"]))


def compare_and_set(key, old, new):
    is_old = {"key": key, "target": "VALUE", "value": b64(old)}
    if old is None:
        is_old = {"key": key, "target": "CREATE", "create_revision": 0}
    put = {"request_put": {"key": key, "value": b64(new)}}
    if not call("txn", {"compare": [is_old], "success": [put]}).get("succeeded"):
        raise RequestError(PRECONDITION_FAILED, "")


def handle(body):
    if body["type"] == "init":
        return {"type": "init_ok"}
    key = b64([os.environ["HERMES_RUN"], body["key"]])
    if body["type"] == "read":
        return {"type": "read_ok", "value": read(key)}
    if body["type"] == "write":
        call("put", {"key": key, "value": b64(body["value"])})
        return {"type": "write_ok"}
    compare_and_set(key, body["from"], body["to"])
    return {"type": "cas_ok"}


for line in sys.stdin:
    message = json.loads(line)
    try:
        reply = handle(message["body"])
    except RequestError as error:
        reply = {"type": "error", "code": error.args[0], "text": error.args[1]}
    reply["in_reply_to"] = message["body"]["msg_id"]
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": reply}), flush=True)
