"""Sends single HTTP requests to HOST:PORT."""

import contextlib
import http.client
import json


def fetch(address: str, method: str, path: str, body: object = None, token: str = "") -> tuple[int, str]:
    """Returns the status and the body of the response, or status 0 if there is none."""
    try:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=20)) as connection:
            connection.request(method, path, json.dumps(body) if body else None, {"Authorization": f"Bearer {token}"} if token else {})
            response = connection.getresponse()
            return response.status, response.read().decode(errors="replace")
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)
