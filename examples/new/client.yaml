# NAME: the requests of an HTTP store. These entries fit etcd's v2 API (--enable-v2); replace them with your own.
#
#     hermes fuzz --address http://127.0.0.1:2379 --client ./NAME.yaml
#
# Each entry is an operation with one method (get, put, post, patch or delete), and optionally a body and headers.
# hermes fills in {key}, {value} and {expected}. A 2xx status except 202 means success, and any other unlisted response
# leaves the operation indeterminate. List a response as 404, as { status: 200, body: 'some text' }, or in a list.

# These headers go with every request. A variable comes from the environment, and its value is never printed.
# headers:
#   Authorization: 'Bearer ${TOKEN}'

# These responses prove that a request had no effect, such as that of a follower that accepts no writes.
# rejected: { status: 400, body: 'not the leader' }

read:
  # Without quorum=true, etcd's v2 API may return stale values.
  get: '/v2/keys/{key}?quorum=true'
  # The path to the value in a JSON response. Omit it if the whole body is the value.
  value: node.value
  absent: 404

write:
  put: '/v2/keys/{key}'
  # The body may also be an object, which is sent as JSON.
  body: 'value={value}'

# The remaining entries are optional. The template may also have getset, add, append and leader.
# If the store compares a version, add `version: PATH` or `version: { header: ETag }` to read, and use {version} here.
cas:
  put: '/v2/keys/{key}?prevValue={expected}'
  body: 'value={value}'
  # The key holds another value, or none.
  mismatch: [412, 404]

# This is the compare-and-set that expects the key to be absent.
create:
  put: '/v2/keys/{key}?prevExist=false'
  body: 'value={value}'
  mismatch: 412

# With this entry, hermes removes its keys after the run.
delete:
  delete: '/v2/keys/{key}'
  absent: 404
