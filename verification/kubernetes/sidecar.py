"""sidecar.py POD_IP PID_FILE: starts a service mesh's proxy in the current network namespace, after killing the previous one.

The proxy carries the pod's connections to and from the other nodes. When it restarts, those connections are closed, and
new ones are refused for a moment, although the node behind it keeps running. Probes and users bypass the proxy.
"""
import contextlib
import os
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from pathlib import Path

PORT = 15001
MARK = 1  # The proxy marks its own connections, so that they are not redirected to it again.
SO_ORIGINAL_DST = 80
CONNECT_TIMEOUT_SECONDS = 10

address, pid_file = sys.argv[1], Path(sys.argv[2])
REDIRECT = f"""
table ip mesh {{
  chain inbound {{
    type nat hook prerouting priority -100
    ip saddr 10.244.0.0/16 meta l4proto tcp redirect to {PORT}
  }}
  chain outbound {{
    type nat hook output priority -100
    ip daddr 10.244.0.0/16 ip daddr != {address} meta mark != {MARK} meta l4proto tcp redirect to {PORT}
  }}
}}
"""


def pump(source, sink):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def forward(caller):
    with contextlib.suppress(OSError), caller, socket.socket() as target:
        port, host = struct.unpack_from("!2xH4s", caller.getsockopt(socket.SOL_IP, SO_ORIGINAL_DST, 16))
        target.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, MARK)
        target.settimeout(CONNECT_TIMEOUT_SECONDS)
        target.connect((socket.inet_ntoa(host), port))
        target.settimeout(None)
        for end in caller, target:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        responses = threading.Thread(target=pump, args=(target, caller))
        responses.start()
        pump(caller, target)
        responses.join()


is_restart = pid_file.exists()
if is_restart:
    previous = os.pidfd_open(int(pid_file.read_text()))
    signal.pidfd_send_signal(previous, signal.SIGKILL)
    select.select([previous], [], [])
    # This stands for the time that a proxy needs to start.
    time.sleep(0.2)
listener = socket.create_server(("0.0.0.0", PORT))
if not is_restart:
    subprocess.run(["nft", "-f", "-"], input=REDIRECT, text=True, check=True)
if proxy := os.fork():
    pid_file.write_text(str(proxy))
    sys.exit()
while True:
    threading.Thread(target=forward, args=(listener.accept()[0],)).start()
