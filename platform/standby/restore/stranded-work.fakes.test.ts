import { expect, test } from "vitest";
import { refusal, withFakes } from "../test-support/fake-cluster.ts";
import { missingLoginsRemark, ownerRemarks, strandedRemarks } from "./stranded-work.ts";

test("the owners of restored work are mentioned only if users are missing", () => {
  const remarksWithout = (subject: string) => ownerRemarks(["_sql_jobs"], [{ subject, kind: "doubtful", text: "" }]);
  expect(remarksWithout("users:1")).toEqual([expect.stringMatching(/^SQL jobs run as their owners/)]);
  expect(remarksWithout("quotas")).toEqual([]);
});

test("restored work is named with those of its own topics that are left out", () => {
  const absent = ["_secrets", "shop-sums-changelog", "shop-input", "other-repartition"];
  expect(strandedRemarks(["connect-configs"], ["shop", "plain"], absent)).toEqual([
    "Connectors cannot continue correctly without _secrets, which this restore leaves out.",
    "The application shop cannot continue correctly without shop-sums-changelog, which this restore leaves out.",
  ]);
});

test(
  "a cluster without logins is warned of work whose users it lacks",
  withFakes(async ({ target }) => {
    const remarkFor = (users: string[], topic = "connect-configs") => {
      const items = { users: users.map((name) => [name, ""] as const) };
      return missingLoginsRemark(target, { state: { items, files: {}, omitted: [] } }, ["orders", topic]);
    };
    target.stub({ describeUsers: async () => [{ name: "present" }] });
    expect(await remarkFor(["absent"])).toContain("The users absent do not come back");
    expect(await remarkFor(["present", "absent"])).toContain("The users absent do not come back");
    expect(await remarkFor(["present"])).toBeNull();
    expect(await remarkFor(["absent"], "payments")).toBeNull();
    for (const option of ["sasl", "tls"]) {
      Object.assign(target.options, { [option]: {} });
      expect(await remarkFor(["absent"])).toBeNull();
      Object.assign(target.options, { [option]: undefined });
    }
    target.stub({ describeUsers: () => Promise.reject(target.failure(refusal)) });
    expect(await remarkFor(["absent"])).toBeNull();
  }),
);
