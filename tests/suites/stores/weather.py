"""A proxy between the program and a store, in which things go wrong as they do in the field."""

import contextlib
import http.client
import http.server
import random
import time

from servers import serving

SLOW = 0.05
# The program gives up within 30 seconds on a store that has never served it.
MAX_FIRST_FAULTS = 5


@contextlib.contextmanager
def between(port, seed, good=False):
    """Gives its port, and a dict with what went wrong how often."""
    chance, happened, refused = random.Random(seed), {}, set()
    share = 0 if good else chance.choice((0.05, 0.2, 0.5))
    kinds = chance.sample(("refuse", "throttle", "cut", "short", "delay", "token", "flip"), chance.randrange(1, 5))

    class Proxy(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self):  # pylint: disable=invalid-name
            what = chance.choice(kinds) if chance.random() < share else ""
            if "" not in happened and sum(happened.values()) >= MAX_FIRST_FAULTS:
                what = ""
            # Who is refused logs in again, and then the token is good.
            if self.path in refused and what == "token":
                what = ""
            (refused.add if what == "token" else refused.discard)(self.path)
            happened[what] = happened.get(what, 0) + 1
            if what == "refuse":
                self.close_connection = True
                return
            if what in ("throttle", "token"):
                self.send_response(401 if what == "token" else chance.choice((429, 500, 503)))
                self.send_header("Content-Length", "0")
                if what == "throttle":
                    self.send_header("Retry-After", "0")
                self.end_headers()
                return
            if what == "delay":
                time.sleep(SLOW)
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
            with contextlib.closing(connection):
                # Asked as a proxy, it gets whole addresses.
                path = self.path.removeprefix("http://127.0.0.1:%d" % port)
                connection.putrequest(self.command, path, skip_host=True, skip_accept_encoding=True)
                for name, value in self.headers.items():
                    connection.putheader(name, value)
                connection.endheaders()
                answer = connection.getresponse()
                body = bytearray(answer.read())
            if what == "flip" and body:
                body[chance.randrange(len(body))] ^= 1 << chance.randrange(8)
            self.send_response_only(answer.status)
            for name, value in answer.getheaders():
                if name.lower() not in ("transfer-encoding", "connection", "content-length"):
                    self.send_header(name, value)
            self.send_header("Content-Length", answer.getheader("Content-Length") if self.command == "HEAD" else str(len(body)))
            self.end_headers()
            if self.command == "HEAD":
                return
            if what in ("cut", "short"):
                # Fewer bytes than were promised.
                self.close_connection = True
                body = body[:chance.randrange(len(body) + 1)]
            self.wfile.write(body)

        do_HEAD = do_GET

        def log_message(self, *_):
            pass

        def handle(self):
            with contextlib.suppress(OSError):
                super().handle()

    with serving(Proxy) as own:
        yield own, happened
