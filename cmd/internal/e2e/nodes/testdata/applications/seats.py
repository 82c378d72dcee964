"""Checks in a history that no seat was sold twice."""

import json
import sys

shows: dict[int, int] = {}  # of each process's latest request
sold: set[tuple[int, int]] = set()
for op in map(json.loads, sys.stdin):
    if op["f"] == "sell" and op["type"] == "invoke":
        shows[op["process"]] = op["value"]["show"]
    elif op["f"] == "sell" and op["type"] == "ok":
        show, seat = shows[op["process"]], op["value"]
        if (show, seat) in sold:
            print(f"violation: seat {seat} of show {show} was sold twice")
            sys.exit()
        sold.add((show, seat))
print("ok")
