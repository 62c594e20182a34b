// The applications that `npm run check -- bench streams` measures. compat/streams-bench/BenchMain.java has the same ones for Java's Kafka Streams.
import { int64Number, json, nullable, string } from "@blumfeld/client";
import { StreamsBuilder, TimeWindows, type Topology } from "@blumfeld/streams";

export type ApplicationName = "filter" | "count" | "windows" | "join" | "restore" | JsonApplicationName;
/** The work of the queries that `npm run check -- bench ksql` measures. */
type JsonApplicationName = `json-${"filter" | "count" | "join"}`;

export const ordersTopic = "orders";
export const customersTopic = "customers";
export const resultsTopic = "results";
export const countsStore = "counts";

const text = { key: string(), value: string() };
const counts = { key: string(), value: nullable(int64Number()) };

/** Returns the topology of the application with this name. The topology calls `onOrder` for each order. */
export function topologyOf(name: ApplicationName, onOrder: () => void): Topology {
  if (name.startsWith("json-")) return jsonTopologyOf(name as JsonApplicationName, onOrder);
  const builder = new StreamsBuilder();
  const orders = builder.stream(ordersTopic, text).peek(onOrder);
  if (name === "filter")
    orders
      .filter((_customer, order) => !order.startsWith("back"))
      .mapValues((order) => order.toUpperCase())
      .to(resultsTopic, text);
  else if (name === "windows")
    orders
      .groupByKey(text)
      .windowedBy(TimeWindows.ofSizeWithNoGrace(60_000))
      .count({ store: countsStore })
      .toStream()
      .selectKey(({ key, window }) => `${key}@${window.start}`)
      .to(resultsTopic, counts);
  else if (name === "join")
    orders
      .join(builder.table(customersTopic, text), (order, customer) => `${customer}: ${order}`, text)
      .to(resultsTopic, text);
  else orders.groupByKey(text).count({ store: countsStore }).toStream().to(resultsTopic, counts);
  return builder.build();
}

function jsonTopologyOf(name: JsonApplicationName, onOrder: () => void): Topology {
  const builder = new StreamsBuilder();
  const objects = { key: string(), value: json<Record<string, unknown>>() };
  const orders = builder.stream(ordersTopic, objects).peek(onOrder);
  if (name === "json-filter")
    orders
      .filter((_customer, order) => order.STATUS !== "back")
      .mapValues(({ AMOUNT, ID, ITEM }) => ({ ID, ITEM, AMOUNT }))
      .to(resultsTopic, { key: string(), value: json() });
  else if (name === "json-count")
    orders
      .groupByKey(objects)
      .count({ store: countsStore })
      .toStream()
      .mapValues((N) => ({ N }))
      .to(resultsTopic, { key: string(), value: json() });
  else
    orders
      .join(builder.table(customersTopic, objects), ({ AMOUNT, ID }, { NAME }) => ({ ID, AMOUNT, NAME }), objects)
      .to(resultsTopic, { key: string(), value: json() });
  return builder.build();
}
