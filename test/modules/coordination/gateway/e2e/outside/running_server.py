"""A plugin for pytest that gives kazoo's tests the server in ZK_HOST, instead of an ensemble of their own."""
import os

import pytest
from kazoo.testing import harness


class Server:
    address = os.environ['ZK_HOST']
    running = True

    def stop(self):
        pytest.skip('it stops the server')

    run = stop


class Ensemble(list):
    def start(self):
        pass

    terminate = start

    def get_logs(self):
        return []


harness.get_global_cluster = lambda: Ensemble([Server()])
