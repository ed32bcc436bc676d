"""A proxy for tests, which loses answers and cuts streams of events."""

from __future__ import annotations

import contextlib
import random
import select
import socket
import socketserver
import threading
import urllib.parse


class LossyProxy(socketserver.ThreadingTCPServer):
    """Passes each request on. Cuts a piece of an answer at a random byte, with the probability `loss`."""

    daemon_threads = True

    def __init__(self, peer: str, seed: int = 0, loss: float = 0) -> None:
        super().__init__(("127.0.0.1", 0), Relay)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.peer = urllib.parse.urlsplit(peer)
        self.random = random.Random(seed)
        self.loss = loss
        self.is_frozen = False  # swallows all bytes
        self.cuts = 0
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class Relay(socketserver.BaseRequestHandler):
    server: LossyProxy

    def handle(self) -> None:
        proxy, client = self.server, self.request
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with socket.create_connection((proxy.peer.hostname, proxy.peer.port)) as peer, contextlib.suppress(OSError):
            while data := (source := select.select([client, peer], [], [])[0][0]).recv(1 << 20):
                if proxy.is_frozen:
                    continue
                if source is client:
                    peer.sendall(data)
                elif proxy.random.random() < proxy.loss:
                    proxy.cuts += 1
                    client.sendall(data[:proxy.random.randrange(len(data))])
                    return
                else:
                    client.sendall(data)
