"""Reads the traces of `quorate lab run` and `quorate sim`, and checks what docs/internals/formats/trace.md promises."""

import json

from harness.cases import check, same


def parse(text):
    """Returns the events, after checking the rules that a player relies on."""
    events = [json.loads(line) for line in text.splitlines()]
    same((events[0]["event"], events[0]["version"]), ("plan", 1), "the first line")
    for key in ("us", "step"):
        values = [event[key] for event in events]
        check(values == sorted(values), f"{key} goes backwards")
    sent = {}
    ids = set()
    for event in events:
        if event["event"] == "send":
            check(event["id"] not in ids, f"an id is used twice: {event}")
            ids.add(event["id"])
            check(event["type"] and isinstance(event["fields"], dict), event)
            sent[event["id"]] = (event["server"], event["to"], event["message"])
        elif event["event"] == "receive":
            same(sent.pop(event["id"], None), (event["from"], event["server"], event["message"]), event)
        elif event["event"] == "lost" and "id" in event:
            same(sent.pop(event["id"], None), (event["server"], event["to"], event["message"]), event)
        elif event["event"] == "state":
            check(event["state"]["status"] in ("up", "down", "paused"), event)
    check(ids, "no message was sent")
    return events


def last_states(events):
    """The final state of each node, by its id."""
    return dict(sorted({event["server"]: event["state"] for event in events if event["event"] == "state"}.items()))
