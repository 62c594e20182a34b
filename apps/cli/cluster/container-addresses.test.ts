// Tests the addresses that the ready line names in a container.
import { configureNode } from "blumfeld";
import { expect, test } from "vitest";
import { containerAddresses } from "./container-addresses.ts";

const inImage = { BLUM_PUBLISHED_PORTS: "auto" };
const bridge = [{ cidr: "172.17.0.2/16", gateway: "172.17.0.1" }];

function advertising(address: string) {
  const properties = {
    listeners: "PLAINTEXT://:9092,CONTROLLER://:9093",
    "advertised.listeners": `PLAINTEXT://${address}`,
  };
  return configureNode({ properties, storage: "memory" }).settings;
}

test("behind a bridge, the line names both ways to the node, and what to set for another port", () => {
  expect(containerAddresses(inImage, advertising("auto:9092"), bridge)).toEqual({
    addresses: ["localhost:9092", "172.17.0.2:9092"],
    advice: expect.stringContaining("-p PORT:PORT -e KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://HOST:PORT"),
  });
});

test("an advertised name, or the host's network, needs no advice", () => {
  expect(containerAddresses(inImage, advertising("kafka:29092"), bridge)).toEqual({
    addresses: ["kafka:29092"],
    advice: "",
  });
  expect(containerAddresses(inImage, advertising("auto:9092"), [])).toEqual({
    addresses: ["localhost:9092"],
    advice: "",
  });
});

test("outside of the image, the line keeps its usual addresses", () => {
  expect(containerAddresses({}, advertising("auto:9092"), bridge)).toBeNull();
});
