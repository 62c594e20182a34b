// What `blum start` tells its services about the broker that they run beside.
import { adminName } from "../secure/how-to-connect.ts";

export interface Surroundings {
  readonly bootstrap: string;
  readonly clusterId: string;
  readonly nodeId: number;
  /**
   * The host on which the services listen unless `--services-host` names another: the broker's, or loopback if the
   * broker listens on all addresses.
   */
  readonly host: string;
  /** Whether other hosts can reach the broker. */
  readonly isBrokerOpen: boolean;
  /** True if the broker uses any free port instead of a fixed one. The services then do the same. */
  readonly isAnyPort: boolean;
  /** The broker's data directory. Null if its data is in memory. */
  readonly dataDirectory: string | null;
  /**
   * The folder that `--secure` creates, with the login and the certificate for the services. Null without `--secure`.
   */
  readonly secureDirectory: string | null;
}

/**
 * The environment variable in which a service's process gets what `blum start` has decided for it: a `BesideBroker` as
 * JSON.
 */
export const besideVariable = "BLUM_BESIDE";

/** The options with which a command connects to the broker as its administrator. */
export const connectionTo = ({ bootstrap, secureDirectory }: Surroundings) => ({
  bootstrap,
  ...(secureDirectory !== null && { commandConfig: `${secureDirectory}/${adminName}.properties` }),
});
