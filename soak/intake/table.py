"""A server for Postfix's tcp: tables that finds no key. The argument is its port."""

import socketserver
import sys


class Lookups(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        for _ in self.rfile:
            self.wfile.write(b"500 not found\n")


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("127.0.0.1", int(sys.argv[1])), Lookups).serve_forever()
