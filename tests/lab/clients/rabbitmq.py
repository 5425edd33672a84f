"""Quorum queues in RabbitMQ."""

from __future__ import annotations

import contextlib

import amqp

from .client import ANSWER, Client, Plan


class RabbitMq(Client):
    """Each application has a queue. It reads the oldest message and gives it back, so that all are there at the end."""

    def __init__(self, plan: Plan, number: int, members: list[str]) -> None:
        super().__init__(plan, number, members)
        self.connection = connect(plan, members[0])
        self.channel = self.connection.channel()
        self.queue = queue(plan, number)

    def write(self, key: str) -> None:
        message = amqp.Message(key, delivery_mode=2)
        self.channel.basic_publish(message, routing_key=self.queue, mandatory=True, confirm_timeout=ANSWER)

    def read(self, key: str) -> None:
        message = self.channel.basic_get(self.queue)
        if message is None:
            raise LookupError(f"{self.queue} is empty, without {key}")
        self.channel.basic_reject(message.delivery_tag, requeue=True)

    def close(self) -> None:
        self.connection.collect()

    @classmethod
    def prepare(cls, plan: Plan) -> None:
        for number in range(plan.clients):
            # The node that is asked leads the queue.
            with connect(plan, plan.members[number % len(plan.members)]) as connection:
                # Each read puts its message back, and from 4.0 on a queue drops one after 20 deliveries.
                arguments = {"x-queue-type": "quorum", "x-delivery-limit": 10**9}
                connection.channel().queue_declare(queue(plan, number), durable=True, auto_delete=False, arguments=arguments)

    @classmethod
    def read_back(cls, plan: Plan) -> dict[str, set[str]]:
        found = set()
        with connect(plan, plan.members[0]) as connection:
            # Messages that are not acknowledged go back to their queues when the connection ends.
            channel = connection.channel()
            for number in range(plan.clients):
                while message := channel.basic_get(queue(plan, number)):
                    found.add(str(message.body))
        return {"queues": found}


def queue(plan: Plan, number: int) -> str:
    """Returns the name of an application's queue."""
    return f"load.{plan.run}.{number}"


def connect(plan: Plan, member: str) -> amqp.Connection:
    """Connects to a node. Each publication waits for the confirmation of a quorum."""
    connection = amqp.Connection(
        f"{member}:{plan.port}",
        userid="lab",
        password="lab",
        confirm_publish=True,
        connect_timeout=ANSWER,
        read_timeout=ANSWER,
        write_timeout=ANSWER,
    )
    try:
        connection.connect()
    except BaseException:
        with contextlib.suppress(Exception):
            connection.collect()
        raise
    return connection
