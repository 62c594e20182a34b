import { expect, test } from "vitest";
import { httpErrorOf } from "./http-error.ts";

test("a caller learns that the cluster is silent, but not where it is", () => {
  const cause = Object.assign(new Error(), {
    name: "KafkaError",
    code: "CLIENT_TIMEOUT",
    message: "10.0.0.7:9092 did not respond",
  });
  expect(httpErrorOf(cause)).toMatchObject({
    status: 503,
    message: "The Kafka cluster does not respond (CLIENT_TIMEOUT); try again later",
  });
  expect(httpErrorOf(new Error("a secret path"))).toMatchObject({ status: 500, message: "Internal Server Error" });
});
