// The generated events of the demo's shop.

export interface Order {
  readonly id: number;
  readonly city: string;
  readonly product: string;
  readonly quantity: number;
  /** A decimal with two digits after the point. */
  readonly total: string;
  readonly placed_at: Date;
}

export const orderSchema = JSON.stringify({
  type: "record",
  name: "Order",
  namespace: "shop",
  fields: [
    { name: "id", type: "long" },
    { name: "city", type: "string" },
    { name: "product", type: "string" },
    { name: "quantity", type: "int" },
    { name: "total", type: { type: "bytes", logicalType: "decimal", precision: 9, scale: 2 } },
    { name: "placed_at", type: { type: "long", logicalType: "timestamp-millis" } },
  ],
});

const cities = ["Berlin", "Prague", "Vienna", "Lisbon", "Oslo", "Dublin"];
const centsByProduct = Object.entries({ tulips: 1290, roses: 2450, daisies: 690, poppies: 875, asters: 1040 });

/** `random` returns a number from 0 to below 1. The first cities and products are the most frequent ones. */
export function orderOf(id: number, nowMs: number, random: () => number): Order {
  const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(random() ** 1.5 * items.length)]!;
  const [product, cents] = pick(centsByProduct);
  const quantity = pick([1, 2, 3, 5]);
  const total = ((cents * quantity) / 100).toFixed(2);
  return { id, city: pick(cities), product, quantity, total, placed_at: new Date(nowMs) };
}

/** A line of the payment provider's file. `isCutOff`: the line ends too early, and so becomes a dead letter. */
export function paymentLine({ id, total }: Order, isCutOff: boolean): string {
  const line = `{"order_id":${id},"amount":${total},"method":"${id % 3 === 0 ? "transfer" : "card"}"}`;
  return `${isCutOff ? line.slice(0, line.indexOf('"method"') + 4) : line}\n`;
}
