// Tests which clients a container takes for those of a published port.
import { expect, test } from "vitest";
import { clientOriginOf, containerLinks, gatewayIn } from "./container-network.ts";

const links = [
  { cidr: "172.17.0.2/16", gateway: "172.17.0.1" },
  { cidr: "192.168.1.20/24", gateway: null },
  { cidr: "172.20.5.9/24", gateway: "172.20.5.1" },
  { cidr: "10.0.2.100/24", gateway: "10.0.2.2", forwardsFromItself: true },
];

test.each([
  ["another container", "172.17.0.2", "172.17.0.3", "direct"],
  ["the container itself", "127.0.0.1", "127.0.0.1", "direct"],
  ["the container itself, by its name", "172.17.0.2", "172.17.0.2", "direct"],
  ["rootless Podman's forwarder", "10.0.2.100", "10.0.2.100", "host"],
  ["another subnet of a company's network", "172.20.5.9", "172.20.6.7", "direct"],
  ["Docker's proxy", "172.17.0.2", "172.17.0.1", "host"],
  ["Docker Desktop", "172.17.0.2", "192.168.65.1", "host"],
  ["another machine", "172.17.0.2", "192.0.2.2", "elsewhere"],
  ["another subnet of a routed network", "192.168.1.20", "192.168.2.7", "direct"],
])("%s, which connects to %s from %s, is %s", (_, local, remote, origin) => {
  expect(clientOriginOf(links, local, remote)).toBe(origin);
});

test("the gateway is that of the interface's default route", () => {
  const routes = "Iface\tDestination\tGateway\neth0\t000011AC\t00000000\neth0\t00000000\t010011AC\n";
  expect([gatewayIn(routes, "eth0"), gatewayIn(routes, "eth1")]).toEqual(["172.17.0.1", null]);
});

test.each([{}, { BLUM_PUBLISHED_PORTS: "auto", KUBERNETES_SERVICE_HOST: "10.0.0.1" }])(
  "with the variables %j, no port counts as published",
  (environment) => expect(containerLinks(environment)).toEqual([]),
);
