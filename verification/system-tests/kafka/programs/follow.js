// follow.js BROKERS TOPIC: prints a topic's values with kafkajs, with the smallest and with usual fetches.
const { Kafka, logLevel } = require("../../target/clients/node_modules/kafkajs");

async function follow(brokers, topic, bytes) {
  const kafka = new Kafka({ brokers: brokers.split(","), logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: `follow-${bytes}`, maxBytesPerPartition: bytes, maxWaitTimeInMs: 200 });
  consumer.on(consumer.events.CRASH, (crash) => {
    console.error(crash.payload.error);
    // It restarts by itself while the group's coordinator is still loading.
    if (!crash.payload.restart) process.exit(1);
  });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => console.log(`${bytes} ${message.value}`) });
}

[1, 1 << 20].forEach((bytes) => follow(...process.argv.slice(2), bytes));
