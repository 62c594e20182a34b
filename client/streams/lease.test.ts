import { expect, test } from "vitest";
import { Lease } from "./lease.ts";

test("a lease counts from the request, by both clocks", () => {
  const now = { monotonic: 0, wall: 1000 };
  const lease = new Lease({ monotonicMs: () => now.monotonic, wallMs: () => now.wall });
  expect(lease.isValid).toBe(false);
  const late = lease.ask();
  now.monotonic += 500;
  late(500);
  expect(lease.isValid).toBe(false);
  lease.ask()(500);
  expect(lease.isValid).toBe(true);
  // The machine was suspended.
  now.wall += 500;
  expect([lease.isValid, lease.confirmedMs]).toEqual([false, 1000]);
  lease.ask()(500);
  lease.end();
  expect(lease.isValid).toBe(false);
});
