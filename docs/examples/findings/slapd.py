"""A client for OpenLDAP: each key is an organization, and its value is the description."""
import json
import os
import socket
import sys

STRING, SEQUENCE, SET, SEARCH, ENTRY, MODIFY, ADD, PRESENT = 0x04, 0x30, 0x31, 0x63, 0x64, 0x66, 0x68, 0x87
NO_ENTRY, EXISTS = 32, 68


def encode(tag, *parts):
    body = b"".join(encode(STRING, part.encode()) if isinstance(part, str) else part for part in parts)
    return bytes([tag, 0x81, len(body)]) + body


def decode(data):
    """Returns the tags and bodies of some elements, which are all short."""
    return [(data[0], data[2:2 + data[1]])] + decode(data[2 + data[1]:]) if data else []


def attribute(name, value):
    return encode(SEQUENCE, name, encode(SET, value))


def call(request, harmless):
    """Returns the result code, and the entry that was found."""
    server.write(encode(SEQUENCE, b"\2\1\1", request))
    server.flush()
    entry = None
    while head := server.read(2):
        tag, body = decode(server.read(head[1]))[1]
        if tag == ENTRY:
            entry = body
        elif body[2] in (0, harmless):
            return body[2], entry
        else:
            raise ConnectionError(f"LDAP error {body[2]}")
    raise ConnectionError("the server closed the connection")


def read(key):
    only_this_entry = b"\n\1\0\n\1\0\2\1\0\2\1\0\1\1\0"
    _, found = call(encode(SEARCH, "o=" + key, only_this_entry, encode(PRESENT, b"o"), encode(SEQUENCE, "description")), NO_ENTRY)
    while found and (last := decode(found)[-1])[0] != STRING:
        found = last[1]
    return found and json.loads(last[1])


def write(key, value):
    description = attribute("description", json.dumps(value))
    add = encode(ADD, "o=" + key, encode(SEQUENCE, attribute("objectClass", "organization"), attribute("o", key), description))
    if call(add, EXISTS)[0]:
        replace = b"\n\1\2"
        call(encode(MODIFY, "o=" + key, encode(SEQUENCE, encode(SEQUENCE, replace, description))), 0)


for line in sys.stdin:
    op, certain = json.loads(line), True
    try:
        with socket.create_connection(os.environ["ADDRESS"].split(":")) as s, s.makefile("rwb") as server:
            certain = op["f"] == "read"
            answer = {"type": "ok", "value": read(op["key"]) if certain else write(op["key"], op["value"])}
    except OSError as error:
        answer = {"type": "fail" if certain else "info", "error": str(error)}
    print(json.dumps(answer), flush=True)
