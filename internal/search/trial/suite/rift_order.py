"""A plugin of pytest that shuffles the tests, and keeps those of a module or a class together."""

import os
import random

import pytest

# With one of these plugins, the user has chosen the order.
ORDERING = ("random", "order", "depend")


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: "pytest.Config", items: "list[pytest.Item]") -> None:
    plugins = [dist.project_name for _, dist in config.pluginmanager.list_plugin_distinfo()]
    if not any(word in name for name in plugins for word in ORDERING):
        seed = os.environ["RIFT_TEST_ORDER"]
        items.sort(key=lambda item: [random.Random(seed + n.nodeid).random() for n in item.listchain()])
