// Keeps the newest price of each item and passes it on, until it has seen the item that its argument names.
import { string, topic } from "@blumfeld/client";
import { KafkaStreams, StreamsBuilder } from "@blumfeld/streams";

const [bootstrapServers, lastItem] = process.argv.slice(2) as [string, string];
const builder = new StreamsBuilder();
const prices = builder
  .stream(topic("prices", string()))
  .groupByKey()
  .reduce((_, price) => price)
  .toStream();
prices.to(topic("price-list", string()));
const seen = new Promise<void>((resolve) => {
  prices.foreach((item) => {
    if (item === lastItem) resolve();
  });
});
const options = { applicationId: "price-list", bootstrapServers, stateDirectory: "streams", commitIntervalMs: 100 };
const app = new KafkaStreams(builder.build(), options);
await app.start();
await seen;
await app.close();
