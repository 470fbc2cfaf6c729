"""Two members of a Patroni cluster compete for its leader key, each through its own gateway."""
import os
import sys
import time

from patroni.dcs import get_dcs


def member(name, host):
    config = {'name': name, 'scope': 'db', 'ttl': 4, 'loop_wait': 1, 'retry_timeout': 10, 'etcd3': {'host': host}}
    return get_dcs(config)


def leader_of(dcs):
    leader = dcs.get_cluster().leader
    return leader and leader.name


def wait_for(dcs, name):
    while leader_of(dcs) != name:
        time.sleep(0.1)
    return name


a, b = member('a', sys.argv[1]), member('b', sys.argv[2])
a.get_cluster(), b.get_cluster()
print('a takes it:', bool(a.attempt_to_acquire_leader()))
print('b takes it:', bool(b.attempt_to_acquire_leader()))
print('b sees:', wait_for(b, 'a'))
wait_for(b, None)
print('b takes it after its expiry:', bool(b.attempt_to_acquire_leader()))
print('a sees:', wait_for(a, 'b'))
wait_for(b, 'b')
print('b gives it up:', b.delete_leader(b.get_cluster().leader), flush=True)
os._exit(0)
