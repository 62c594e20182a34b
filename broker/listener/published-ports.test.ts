// Tests the host that a listener names to the clients of a container, and what it remembers for the doctor.
import { lineLogger } from "@blumfeld/testing/support/line-logger.ts";
import { expect, test } from "vitest";
import { PublishedPorts } from "./published-ports.ts";

const origins = { "172.17.0.3": "direct", "172.17.0.1": "host", "192.0.2.2": "elsewhere" } as const;
type Client = keyof typeof origins;

function container() {
  const logger = lineLogger();
  const ports = new PublishedPorts((_local, remote) => origins[remote as Client], logger);
  const hostFor = (remoteAddress: Client) =>
    ports.hostFor("CLIENTS", 9092, { localAddress: "172.17.0.2", remoteAddress });
  return { hostFor, logger, ports };
}

test("another container is sent to the address that it has dialled", () => {
  const { hostFor, ports } = container();
  expect(hostFor("172.17.0.3")).toBe("172.17.0.2");
  expect(ports.list()).toEqual([]);
});

test("the host is sent to its loopback address without a warning", () => {
  const { hostFor, logger, ports } = container();
  expect(hostFor("172.17.0.1")).toBe("127.0.0.1");
  expect(ports.list()).toEqual([{ listener: "CLIENTS", port: 9092, remoteClient: null }]);
  expect(logger.lines).toEqual([]);
});

test("a client that may be on another machine is logged once, and is not forgotten", () => {
  const { hostFor, logger, ports } = container();
  for (const client of ["192.0.2.2", "192.0.2.2", "172.17.0.1"] as const) expect(hostFor(client)).toBe("127.0.0.1");
  expect(ports.list()).toEqual([{ listener: "CLIENTS", port: 9092, remoteClient: "192.0.2.2" }]);
  expect(logger.lines).toEqual([expect.stringContaining("KAFKA_ADVERTISED_LISTENERS=CLIENTS://HOST:PORT")]);
});
