"""Checks which CAs a server in the image's file system trusts for outgoing requests. Run it with `check`."""

import http.server
import json
import os
import pathlib
import shutil
import ssl
import threading

from sandbox import Sandbox, image_setting, responds, run, start, wait_for

PUBLIC_CAS = "/usr/share/ca-certificates/mozilla"
NEW_KEY = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]


class Discovery(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        issuer = f"https://{self.headers['Host']}"
        members = ("issuer", "authorization_endpoint", "token_endpoint", "jwks_uri")
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(dict.fromkeys(members, issuer)).encode())


def start_provider(ca: str) -> str:
    """Returns the URL of an identity provider whose certificate comes from this CA."""
    run(*NEW_KEY, "-subj", "/CN=provider", "-addext", "subjectAltName=IP:127.0.0.1", "-CA", f"{ca}.crt", "-CAkey", f"{ca}.key",
        "-out", "provider.crt", "-keyout", "provider.key")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain("provider.crt", "provider.key")
    server = http.server.HTTPServer(("127.0.0.1", 0), Discovery)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"https://127.0.0.1:{server.server_port}"


def start_login(sandbox: Sandbox, issuer: str, settings: dict[str, str]) -> str:
    """Starts a server, and returns its response to a request that makes it contact the provider."""
    environment = {"CHASQUID_HTTP_PUBLIC": "https://chat.example.org", "CHASQUID_OIDC_ISSUER": issuer,
                   "CHASQUID_OIDC_CLIENT_ID": "chasqui", **settings}
    mounts = [("data", image_setting("VOLUME"), False), ("private.crt", "/private.crt", True)]
    server = start("server", *sandbox.container("127.0.0.1", image_setting("USER"), environment, mounts), "chasquid", "--insecure")
    wait_for("the server", lambda: responds("http://127.0.0.1:8080/readyz"))
    response = run("curl", "--json", json.dumps({"code_challenge": "A" * 43, "state": "A" * 16}), "http://127.0.0.1:8080/v1/sso/start")
    server.terminate()
    server.wait(60)
    return response


def check(bin_dir: str) -> None:
    for ca in ("public", "private", "unknown"):
        run(*NEW_KEY, "-subj", f"/CN={ca}", "-out", f"{ca}.crt", "-keyout", f"{ca}.key")
    # Only this test's mount namespace sees the additional public CA.
    shutil.copy("public.crt", shutil.copytree(PUBLIC_CAS, "mozilla"))
    run("mount", "--bind", "mozilla", PUBLIC_CAS)
    sandbox = Sandbox(bin_dir)
    run("ip", "netns", "attach", "127.0.0.1", os.getpid())  # The server shares the loopback interface with the provider.
    pathlib.Path("data").mkdir()
    run("chown", image_setting("USER"), "data")

    with_private_ca = {"CHASQUID_OUTBOUND_CA": "/private.crt"}
    for ca, settings, is_trusted in [("public", {}, True), ("private", {}, False), ("private", with_private_ca, True),
                                     ("unknown", with_private_ca, False), ("public", with_private_ca, True)]:
        issuer = start_provider(ca)
        response = start_login(sandbox, issuer, settings)
        assert (f'"url":"{issuer}' if is_trusted else "TLS certificate") in response, (ca, settings, response)
