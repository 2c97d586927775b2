"""Clients of a whole cluster."""

from urllib.parse import urlsplit, urlunsplit

from harness.server import dynamodb_client


def balanced_client(cluster, turns, service="dynamodb", attempts=8, read_timeout=10):
    """Each attempt goes to the next node: what a client behind a load balancer does. `turns`: an iterator of numbers."""
    client = dynamodb_client(cluster.endpoints()[0], attempts=attempts, read_timeout=read_timeout, service=service)

    def to_the_next_node(request, **_):
        addresses = cluster.addresses()
        parts = urlsplit(request.url)
        request.url = urlunsplit(parts._replace(netloc="{}:{}".format(*addresses[next(turns) % len(addresses)])))

    client.meta.events.register(f"before-send.{client.meta.service_model.service_id.hyphenize()}", to_the_next_node)
    return client
