#!/usr/bin/env python3
"""A Rift client for a store that serves GET and PUT /key/NAME."""
import http.client
import json
import os
import sys

connection = http.client.HTTPConnection(os.environ["ADDRESS"])


def request(method, key, body=None, headers={}):
    connection.request(method, "/key/" + key, body, headers)
    response = connection.getresponse()
    return response.status, response.read().decode(errors="replace")


def parse(text):
    """Returns a stored value. A damaged one becomes a string, so that Rift reports it."""
    try:
        value = json.loads(text)
        json.dumps(value, allow_nan=False)  # Python accepts NaN, but JSON does not
        return value
    except ValueError:
        return "not JSON: " + text


def operate(f, key, value=None):
    if f == "read":
        status, text = request("GET", key)
        if status == 404:
            return {"type": "ok", "value": None}
        if status < 300:
            return {"type": "ok", "value": parse(text)}
    elif f == "write":
        status, text = request("PUT", key, json.dumps(value))
    elif f == "cas":
        old, new = value
        expected = {"If-None-Match": "*"} if old is None else {"If-Match": json.dumps(old)}
        status, text = request("PUT", key, json.dumps(new), expected)
        if status == 412:
            return {"type": "mismatch"}
    else:
        return {"type": "fail", "error": "unknown function " + f}
    if status in (200, 204):
        return {"type": "ok"}
    # Unless the operation is known to have failed, it may have happened.
    return {"type": "info", "error": f"{status} {text}"}


for line in sys.stdin:
    try:
        if connection.sock is None:
            connection.connect()
    except OSError as e:
        result = {"type": "fail", "error": f"connect: {e}"}  # nothing was sent
    else:
        try:
            result = operate(**json.loads(line))
        except (OSError, http.client.HTTPException) as e:
            connection.close()
            result = {"type": "info", "error": repr(e)}
    print(json.dumps(result), flush=True)
