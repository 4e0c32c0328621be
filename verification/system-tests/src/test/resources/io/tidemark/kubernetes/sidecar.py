"""sidecar.py PORT MARK: forwards each connection that was redirected to PORT to its original target."""
import contextlib
import socket
import struct
import sys
import threading

SO_ORIGINAL_DST = 80
CONNECT_TIMEOUT_SECONDS = 10


def pump(source, sink):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def forward(caller, mark):
    with contextlib.suppress(OSError), caller, socket.socket() as target:
        port, address = struct.unpack_from("!2xH4s", caller.getsockopt(socket.SOL_IP, SO_ORIGINAL_DST, 16))
        target.setsockopt(socket.SOL_SOCKET, socket.SO_MARK, mark)
        target.settimeout(CONNECT_TIMEOUT_SECONDS)
        target.connect((socket.inet_ntoa(address), port))
        target.settimeout(None)
        for end in caller, target:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        responses = threading.Thread(target=pump, args=(target, caller))
        responses.start()
        pump(caller, target)
        responses.join()


listener = socket.create_server(("0.0.0.0", int(sys.argv[1])))
print("listening", flush=True)
while True:
    threading.Thread(target=forward, args=(listener.accept()[0], int(sys.argv[2]))).start()
