import { expect, test, vi } from "vitest";
import { withFakes } from "../test-support/fake-cluster.ts";
import { quotaKind } from "./quota-kind.ts";
import { itemsOf } from "./test-support/steps.ts";

test(
  "quotas are read one by one, and written together for each entity",
  withFakes(async ({ source }) => {
    const alterQuotas = vi.fn(async () => []);
    const quotas = [
      { entity: { user: "a" }, values: { in: 1, out: 2 } },
      { entity: { user: null }, values: { in: 3 } },
    ];
    source.stub({ alterQuotas, describeQuotas: async () => quotas });
    expect(await itemsOf(quotaKind, source)).toEqual({
      "in of user a": "1",
      "out of user a": "2",
      "in of user (default)": "3",
    });
    await quotaKind.write(
      source,
      [...(await quotaKind.read(source, false))].map(([key, value]) => ({
        key,
        value: value === "3" ? null : value,
        present: null,
        isShared: true,
      })),
    );
    expect(alterQuotas.mock.calls.flat(2)).toEqual([quotas[0], { ...quotas[1], values: { in: null } }]);
  }),
);
