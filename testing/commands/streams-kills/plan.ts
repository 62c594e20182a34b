// The topics and the topology of the streams application that the check kills. Both the check and the application use
// this file. The application joins orders with the regions of their customers, and counts them by region. It also
// follows the numbers of each customer's orders, because in a count a repeated order would hide a lost one.
import { int64Number, string } from "@blumfeld/client";
import { type ProcessingGuarantee, StreamsBuilder, type Topology } from "@blumfeld/streams";

export const customersTopic = "customers";
export const ordersTopic = "orders";
export const totalsTopic = "orders-by-region";
/** For each customer, the number of the last order. After a gap it is minus the number of the first missing order. */
export const lastOrdersTopic = "last-orders";
export const applicationId = "regions";
export const sessionTimeoutMs = 2000;
export const heartbeatIntervalMs = 200;
const text = { key: string(), value: string() };
const counted = { key: string(), value: int64Number() };

export interface ApplicationPlan {
  readonly bootstrapServers: string;
  readonly stateDirectory: string;
  readonly processingGuarantee: ProcessingGuarantee;
  readonly groupProtocol: "streams" | "classic";
  readonly commitIntervalMs: number;
  readonly cacheBytesMax: number | undefined;
}

export interface BrokerPlan {
  readonly dataDirectory: string;
  readonly port: number;
}

function lastAfter(last: number, order: number): number {
  if (last < 0) return last;
  return order > last + 1 ? -(last + 1) : Math.max(last, order);
}

export function regionsTopology(): Topology {
  const builder = new StreamsBuilder();
  const customers = builder.table(customersTopic, { ...text, store: "customers" });
  const orders = builder.stream(ordersTopic, text);
  orders
    .join(customers, (_order, region) => region, text)
    .groupBy((_customer, region) => region, { name: "by-region", ...text })
    .count({ store: "totals", key: string() })
    .toStream()
    .to(totalsTopic, counted as never);
  orders
    .groupBy((customer) => customer!, { name: "by-customer", ...text })
    .aggregate(
      () => 0,
      (_customer, order, last) => lastAfter(last, Number(order)),
      { store: "last-orders", ...counted },
    )
    .toStream()
    .to(lastOrdersTopic, counted as never);
  return builder.build();
}
