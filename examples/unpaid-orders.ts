// Patterns in a data stream: an order that is not paid within an hour gets a reminder.
import { Admin, json, Producer, topic } from "@blumfeld/client";
import { CEP, kafkaSource, Pattern, StreamExecutionEnvironment, WatermarkStrategy } from "@blumfeld/sql";

interface OrderEvent {
  readonly order: number;
  readonly type: "ordered" | "paid";
}

const bootstrapServers = process.env.BOOTSTRAP_SERVERS ?? "localhost:9092";
/** A name for this run only, so that the program can run again. The topic is deleted at the end. */
const events = topic(`order-events-${Date.now().toString(36)}`, json<OrderEvent>());
const minuteMs = 60_000;

const admin = new Admin({ bootstrapServers });
await admin.createTopics([{ name: events.name, partitions: 1 }]);
const producer = new Producer({ bootstrapServers });
const history = [
  { minute: 0, order: 1, type: "ordered" },
  { minute: 5, order: 2, type: "ordered" },
  { minute: 10, order: 3, type: "ordered" },
  { minute: 20, order: 1, type: "paid" },
  { minute: 68, order: 2, type: "paid" },
] as const;
const start = Date.now() - 100 * minuteMs;
await producer.send(
  history.map(({ minute, ...value }) => ({ topic: events, value, timestamp: start + minute * minuteMs })),
);

const unpaid = Pattern.begin<OrderEvent>("ordered")
  .where(({ type }) => type === "ordered")
  .notFollowedBy("paid")
  .where(({ type }) => type === "paid")
  .within(60 * minuteMs);

await using env = StreamExecutionEnvironment.create();
// No record follows the deadline of order 3. With `withIdleness`, time advances on the quiet topic all the same.
const watermarks = WatermarkStrategy.forMonotonousTimestamps<OrderEvent>().withIdleness(1000);
const byOrder = env.fromSource(kafkaSource(events, { bootstrapServers }), watermarks).keyBy(({ order }) => order);
const reminders = CEP.pattern(byOrder, unpaid).process<string>({
  processMatch(_match, { currentKey, timestamp }, out) {
    out.collect(`order ${currentKey} is not paid at minute ${(timestamp - start) / minuteMs}`);
  },
});
// The job never ends by itself, so this program leaves after the two reminders.
let count = 0;
for await (const reminder of reminders.executeAndCollect()) {
  console.log(reminder);
  if (++count === 2) break;
}

await admin.deleteTopics([events.name]);
await Promise.all([producer, admin].map((each) => each.close()));

// prints
// order 2 is not paid at minute 65
// order 3 is not paid at minute 70
