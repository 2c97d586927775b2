"""The routes of the admin port that --dev opens."""

import json
import urllib.error
import urllib.request


def post(server, path, body=None, headers=None):
    """(status, the answer: its JSON, or its text)."""
    data = b"" if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:{server.admin_port}{path}", data, server.admin_headers() | (headers or {}), method="POST")
    try:
        response = urllib.request.urlopen(request, timeout=60)
    except urllib.error.HTTPError as refusal:
        response = refusal
    with response:
        text = response.read().decode()
        return response.status, json.loads(text) if text.startswith("{") else text
