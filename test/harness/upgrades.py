"""The feature level of a cluster, and the choice of its leader, for the tests of upgrades."""

from harness import waiting
from harness.cluster import figures, role
from harness.command_line import SUPER, try_run

BASE_LEVEL = 13  # The highest level of release 0.7.0.
HIGHEST_LEVEL = 14


def levels(members):
    """The feature levels in force at these servers. A server that reports none counts as 0."""
    return {int(figures(member).get("feature_level", 0)) for member in members}


def await_level(members, level):
    waiting.until(lambda: levels(members) == {level}, 30, f"the feature level is {level} everywhere")


def lead(options, cluster, member):
    """A server that has just started may have to catch up before it can take over."""
    def leads():
        if role(member) != "leader":
            try_run(options, "members", "transfer", member.number, "--server", cluster.hosts(), *SUPER)
        return role(member) == "leader"

    waiting.until(leads, 60, f"server {member.number} leads", every=0.2)
