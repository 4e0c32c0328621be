"""client.py BROKERS NAME: writes 100 records with kafka-python, prints them as a group's member, and commits."""
import itertools
import sys

from kafka import KafkaConsumer, KafkaProducer

brokers, name = sys.argv[1:]
producer = KafkaProducer(bootstrap_servers=brokers, acks="all")
for sent in [producer.send(name, b"%d" % number) for number in range(1, 101)]:
    sent.get()
producer.close()

consumer = KafkaConsumer(
    name, bootstrap_servers=brokers, group_id=name, auto_offset_reset="earliest", enable_auto_commit=False
)
for record in itertools.islice(consumer, 100):
    print(record.value.decode())
consumer.commit()
consumer.close()
