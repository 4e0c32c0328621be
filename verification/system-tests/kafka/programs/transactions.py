"""transactions.py BROKERS NAME: commits a transaction with librdkafka, aborts one, and leaves one open."""
import os
import sys

from confluent_kafka import Consumer, Producer, TopicPartition

brokers, name = sys.argv[1:]
consumer = Consumer({"bootstrap.servers": brokers, "group.id": name})
producer = Producer({"bootstrap.servers": brokers, "transactional.id": name, "transaction.timeout.ms": 600000})
producer.init_transactions()
for value, end in ("committed", producer.commit_transaction), ("aborted", producer.abort_transaction), ("open", None):
    producer.begin_transaction()
    producer.produce(name, value)
    producer.flush()
    if end:
        producer.send_offsets_to_transaction([TopicPartition(name, 0, len(value))], consumer.consumer_group_metadata())
        end()
os._exit(0)
