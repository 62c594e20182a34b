// Finds out whether this process runs behind the bridge of a container engine, which translates published ports.
import { existsSync, readFileSync } from "node:fs";
import { BlockList, isIPv4 } from "node:net";
import { networkInterfaces } from "node:os";

/** The image sets this to `auto`. */
const publishedPortsVariable = "BLUM_PUBLISHED_PORTS";

/** How a client has come to a container. "elsewhere": through a published port, but perhaps from another machine. */
export type ClientOrigin = "direct" | "host" | "elsewhere";

export interface ContainerLink {
  /** The container's address with the length of its subnet's prefix, such as 172.17.0.2/16. */
  readonly cidr: string;
  readonly gateway: string | null;
  /** Whether the engine forwards published ports from the container's own address, as rootless Podman does. */
  readonly forwardsFromItself?: boolean;
}

/** Docker Desktop and Podman's machine forward the laptop's connections from these networks. */
const forwarders = subnets("192.168.65.0/24", "192.168.127.0/24");
/** The networks that Docker and Podman create by default. Others, such as those of macvlan, may be routed. */
const defaultBridges = [/^172\.(1[6-9]|2\d|3[01])\..*\/16$/, /^192\.168\..*\/20$/, /^10\.8[89]\./];

function subnets(...cidrs: string[]): BlockList {
  const list = new BlockList();
  for (const [address = "", bits] of cidrs.map((cidr) => cidr.split("/"))) list.addSubnet(address, Number(bits));
  return list;
}

/** `local`: the address at which the connection has arrived. */
export function clientOriginOf(links: readonly ContainerLink[], local: string, remote: string): ClientOrigin {
  const link = links.find(({ cidr }) => cidr.startsWith(`${local}/`));
  if (link === undefined || !isIPv4(remote)) return "direct";
  if (remote === link.gateway || (remote === local && link.forwardsFromItself === true)) return "host";
  if (subnets(link.cidr).check(remote)) return "direct";
  if (forwarders.check(remote)) return "host";
  return defaultBridges.some((pattern) => pattern.test(link.cidr)) ? "elsewhere" : "direct";
}

/** Empty outside of the image, on the host's own network, and in Kubernetes, whose pods reach each other directly. */
export function containerLinks(environment = process.env): ContainerLink[] {
  if (environment[publishedPortsVariable] !== "auto" || environment.KUBERNETES_SERVICE_HOST !== undefined) return [];
  try {
    const routes = readFileSync("/proc/net/route", "utf8");
    // A container that sees the engine's own bridge is on the host's network.
    if (existsSync("/sys/class/net/docker0")) return [];
    const forwardsFromItself = existsSync("/run/.containerenv");
    return Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) => {
      const own = addresses.filter(({ family, internal }) => family === "IPv4" && !internal);
      const gateway = gatewayIn(routes, name);
      return isVirtual(name) ? own.map(({ cidr }) => ({ cidr: cidr!, gateway, forwardsFromItself })) : [];
    });
  } catch (error) {
    // A sandbox such as gVisor lacks these files.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return [];
  }
}

/** One end of a pair of virtual interfaces names the other as its link. slirp4netns has a tap device instead. */
function isVirtual(name: string): boolean {
  const read = (file: string): string => readFileSync(`/sys/class/net/${name}/${file}`, "utf8");
  return name === "tap0" || (read("iflink") !== read("ifindex") && !read("uevent").includes("DEVTYPE=vlan"));
}

/** Linux writes the addresses of its routes in hexadecimal, with the last byte first. */
export function gatewayIn(routes: string, name: string): string | null {
  const rows = routes.split("\n").map((line) => line.split(/\s+/));
  const gateway = rows.find(([device, destination]) => device === name && destination === "00000000")?.[2];
  return gateway === undefined ? null : [...Buffer.from(gateway, "hex")].reverse().join(".");
}
