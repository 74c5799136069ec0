"""Uses python3-etcd3 as a service would. Exits at the first behaviour that differs from etcd."""

import sys
import time

import etcd3


def check(what, holds):
    if not holds:
        raise SystemExit(f"python-etcd3: {what}")


host, port = sys.argv[1].split(":")
client = etcd3.client(host=host, port=int(port))
events, cancel = client.watch_prefix("python/")
client.put("python/a", "1")
client.put("python/b", "2")
check("a deleted key was not there", client.delete("python/b"))
seen = [type(next(events)).__name__ for _ in range(3)]
check(f"the watch saw {seen}", seen == ["PutEvent", "PutEvent", "DeleteEvent"])
cancel()

lease = client.lease(30, lease_id=time.time_ns())
client.put("python/leased", "x", lease=lease)
check("the lease has no key", lease.keys == [b"python/leased"])
check("the lease is not renewed", lease.refresh()[0].TTL == 30)
with client.lock("python", ttl=30) as lock:
    check("the lock is not held", lock.is_acquired())
lease.revoke()
check("a key outlived its lease", client.get("python/leased") == (None, None))

compare = [client.transactions.value("python/a") == "1"]
done, _ = client.transaction(compare, [client.transactions.put("python/a", "3")], [])
check("the transaction failed", done and client.get("python/a")[0] == b"3")
check("members are missing", len(list(client.members)) == 3)
print("fine")
