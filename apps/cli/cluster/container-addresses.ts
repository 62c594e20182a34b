// The addresses that a node's ready line names in the image, whose own loopback address is of no use to a reader.
import { hostname } from "node:os";
import { type BrokerSettings, formatHostAndPort, publishingOptions } from "@blumfeld/core/model/settings";
import { containerLinks } from "@blumfeld/host/process";
import type { CliIo } from "@blumfeld/terminal/io";

/** Null outside of the image, and for a node without listeners for clients. */
export function containerAddresses(
  environment: CliIo["environment"],
  settings: BrokerSettings | undefined,
  links = containerLinks(environment),
): { readonly addresses: readonly string[]; readonly advice: string } | null {
  if (environment.BLUM_PUBLISHED_PORTS === undefined || settings === undefined) return null;
  const { advertisedListeners, controllerListenerNames } = settings.shape;
  const forClients = advertisedListeners.filter(({ listenerName }) => !controllerListenerNames.includes(listenerName));
  if (forClients.length === 0 || forClients.some(({ port }) => port === 0)) return null;
  const dialledHosts = ["localhost", ...links.map(({ cidr }) => cidr.split("/")[0]!)];
  const addresses = forClients.flatMap(({ host, port }) =>
    (host === "auto" ? dialledHosts : [host || hostname()]).map((one) => formatHostAndPort(one, port)),
  );
  const dialled = forClients.find(({ host }) => host === "auto");
  if (dialled === undefined || links.length === 0) return { addresses, advice: "" };
  const { listenerName, port } = dialled;
  const advice =
    `Clients of a published port are sent to 127.0.0.1:${port}. For another port, or for clients on other machines, ` +
    `use ${publishingOptions(listenerName, "HOST")}, with the HOST auto for this machine. ` +
    `If you have set the listener's port, change it too. Other containers connect to this container directly.\n`;
  return { addresses, advice };
}
