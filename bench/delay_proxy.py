"""delay_proxy.py PORT SERVER_PORT SECONDS: forwards HTTP on loopback, and delays each GET request as a distant server would."""
import contextlib
import fcntl
import os
import socket
import sys
import threading
import time

BUFFER_BYTES = 1 << 20


def forward_responses(server: socket.socket, client: socket.socket) -> None:
    """Without a copy, because the proxy shares its cores with the measured node."""
    pipe_out, pipe_in = os.pipe()
    with contextlib.suppress(OSError):
        fcntl.fcntl(pipe_in, fcntl.F_SETPIPE_SZ, BUFFER_BYTES)
    with contextlib.suppress(OSError):
        while left := os.splice(server.fileno(), pipe_in, BUFFER_BYTES):
            while left:
                left -= os.splice(pipe_out, client.fileno(), left)
        client.shutdown(socket.SHUT_RDWR)
    os.close(pipe_out)
    os.close(pipe_in)


def serve(client: socket.socket, server_port: int, delay_s: float) -> None:
    with client, socket.create_connection(("127.0.0.1", server_port)) as server:
        for each in (client, server):
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        responses = threading.Thread(target=forward_responses, args=(server, client))
        responses.start()
        with contextlib.suppress(OSError):
            while data := client.recv(1 << 16):
                if data.startswith(b"GET "):
                    time.sleep(delay_s)
                server.sendall(data)
        with contextlib.suppress(OSError):
            server.shutdown(socket.SHUT_RDWR)
        responses.join()


if __name__ == "__main__":
    with socket.create_server(("127.0.0.1", int(sys.argv[1]))) as listener:
        print("listening", flush=True)
        while True:
            threading.Thread(target=serve, args=(listener.accept()[0], int(sys.argv[2]), float(sys.argv[3]))).start()
