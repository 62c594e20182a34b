import { MongoNetworkError, MongoServerError, MongoServerSelectionError } from "mongodb";
import { expect, test } from "vitest";
import { mongoFailureClass } from "./failure-class.ts";

const network = (code: string) => new MongoNetworkError(code, { cause: Object.assign(new Error(code), { code }) });

function selection(...codes: string[]): Error {
  const servers = new Map(codes.map((code) => [code, { error: network(code) }]));
  return new MongoServerSelectionError(codes.join(), { servers } as never);
}

test.each([
  [selection("CERT_HAS_EXPIRED"), "configuration"],
  [selection("CERT_HAS_EXPIRED", "ECONNREFUSED"), "unavailable"],
  [selection(), "unavailable"],
  [network("ECONNRESET"), "unavailable"],
  [new MongoServerError({ message: "shutdown", code: 91 }), "unavailable"],
  [new MongoServerError({ message: "label", errorLabels: ["RetryableWriteError"] }), "unavailable"],
  [new MongoServerError({ message: "login", code: 18 }), "configuration"],
  [new MongoServerError({ message: "duplicate", code: 11000 }), "record"],
  [new Error("other"), "record"],
])("%s has the class %s", (error, expected) => expect(mongoFailureClass(error)).toBe(expected));
