"""follow.py BROKERS TOPIC: prints the values of partition 0 with kafka-python, with the smallest and with usual fetches."""
import sys

from kafka import KafkaConsumer, TopicPartition

brokers, topic = sys.argv[1:]
partition = TopicPartition(topic, 0)
consumers = {size: KafkaConsumer(bootstrap_servers=brokers, max_partition_fetch_bytes=size) for size in (1, 1 << 20)}
for consumer in consumers.values():
    consumer.assign([partition])
    consumer.seek(partition, 0)
while True:
    for size, consumer in consumers.items():
        for record in consumer.poll(50).get(partition, []):
            print(size, record.value.decode(), flush=True)
