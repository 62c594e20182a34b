// Fetches Eclipse Mosquitto from conda-forge: the command-line clients for tests, and the server, with which `npm run
// check -- bench mqtt` compares Blumfeld's MQTT gateway.
import { join } from "node:path";
import { fetchFromConda } from "../runner/conda.ts";

export interface Mosquitto {
  readonly publish: string;
  readonly subscribe: string;
  readonly server: string;
}

export async function fetchMosquitto(): Promise<Mosquitto> {
  const programs = await fetchFromConda("mosquitto", "mosquitto=2.0.20");
  return {
    publish: join(programs, "mosquitto_pub"),
    subscribe: join(programs, "mosquitto_sub"),
    server: join(programs, "..", "sbin", "mosquitto"),
  };
}
