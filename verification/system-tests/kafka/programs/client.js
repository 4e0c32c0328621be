// client.js BROKERS NAME: writes 100 records with kafkajs, prints them as a group's member, and commits.
const { Kafka, logLevel } = require("../../target/clients/node_modules/kafkajs");

async function main(brokers, topic) {
  const kafka = new Kafka({ brokers: brokers.split(","), logLevel: logLevel.NOTHING });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: Array.from({ length: 100 }, (_, i) => ({ value: `${i + 1}` })) });
  await producer.disconnect();

  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 200 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  let left = 100;
  await consumer.run({
    autoCommit: false,
    eachBatch: async ({ batch }) => {
      batch.messages.forEach((message) => console.log(`${message.value}`));
      const offset = `${Number(batch.lastOffset()) + 1}`;
      await consumer.commitOffsets([{ topic, partition: batch.partition, offset }]);
      left -= batch.messages.length;
      if (left === 0) consumer.disconnect();
    },
  });
}

main(...process.argv.slice(2));
