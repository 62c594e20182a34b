import { KafkaError } from "@blumfeld/client";
import { expect, test } from "vitest";
import { allTopics } from "../base/index.ts";
import { outage, refusal, withFakes } from "../test-support/fake-cluster.ts";
import { type Change, ifWithoutLogins, orRefusal, writeEach } from "./kind.ts";
import { someTopics } from "./test-support/steps.ts";

test(
  "a refusal is a result, for each list on its own, but an outage or a closed client is thrown",
  withFakes(async ({ target }) => {
    const error = target.failure(refusal);
    const lists = ["a", "b", "c"].map((key) => [{ key } as Change]);
    const errors = await writeEach(lists, async (list) =>
      list === lists[0] ? Promise.reject(error) : [{ error: null }, { error: list === lists[1] ? null : error }],
    );
    expect([...errors]).toEqual([
      ["a", error],
      ["c", error],
    ]);
    for (const thrown of [
      target.failure(outage),
      new KafkaError({ code: "CLIENT_CLOSED", message: "closed", retriable: false }),
    ])
      await expect(orRefusal(Promise.reject(thrown))).rejects.toBe(thrown);
    expect(
      [{}, { copiesAcls: false }, someTopics("a")].map((more) =>
        ifWithoutLogins({ copiesAcls: true, selection: allTopics, ...more }),
      ),
    ).toEqual([null, "--no-acls", "--topics"]);
  }),
);
