// Reads a broker's settings from environment variables that are named as in the container image apache/kafka.
import { typeOfBrokerSetting } from "@blumfeld/core/model/settings";
import type { CliIo } from "@blumfeld/terminal/io";
import { supervisedVariable } from "./supervised.ts";

type Environment = Readonly<Record<string, string | undefined>>;

const prefix = "KAFKA_";
/** The image's variables that configure its JVM and its logging library. */
const ofJava = /^KAFKA_((\w+_)?OPTS|(TOOLS_)?LOG4J_\w+|JMX_\w+)$/;
/** The image's own version, and what Kubernetes sets if a service is called `kafka` or `kafka-…`. */
const noSetting = /^KAFKA_(VERSION|(\w+_)?(PORT|SERVICE_HOST|SERVICE_PORT_\w+|PORT_\d+_(TCP|UDP)\w*))$/;
const separators: Readonly<Record<string, string>> = { _: ".", __: "_", ___: "-" };

export interface ImageVariables {
  /** The settings by their Kafka names. */
  readonly settings: ReadonlyMap<string, string>;
  /** The names of the variables that only a JVM could follow. */
  readonly forJava: readonly string[];
}

export function imageVariablesIn(environment: Environment): ImageVariables {
  const names = Object.keys(environment).filter((name) => name.startsWith(prefix) && !noSetting.test(name));
  const settingOf = (name: string): string =>
    name
      .slice(prefix.length)
      .toLowerCase()
      .replaceAll(/_{1,3}/g, (lines) => separators[lines]!);
  return {
    settings: new Map(
      names.filter((name) => !ofJava.test(name)).map((name) => [settingOf(name), environment[name] ?? ""]),
    ),
    forJava: names.filter((name) => ofJava.test(name)),
  };
}

/**
 * Warns of variables that name a broker's setting although `--env` is not given. A node leaves that to its supervisor.
 */
export function warnOfVariables({ environment, error }: CliIo): void {
  const names = [...imageVariablesIn(environment).settings.keys()].filter((name) => typeOfBrokerSetting(name) !== null);
  if (names.length > 0 && environment[supervisedVariable] !== "1")
    error(`blum: the KAFKA_* variables for ${names.join(", ")} have no effect without --env\n`);
}
