// The events in which a site or a gateway is replaced.
import type { WorldEvent } from "../events/event.ts";
import { gatewayEvents } from "./gateways.ts";
import { restoreEvents } from "./restores.ts";
import { switchEvents } from "./switches.ts";

export const disasterEvents: readonly WorldEvent[] = [...switchEvents, ...restoreEvents, ...gatewayEvents];
