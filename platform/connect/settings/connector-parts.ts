// Finds the plug-ins that a connector's configuration names besides the connector: converters, transforms and predicates.
import { commaList } from "@blumfeld/core/base";
import type { Config } from "../api/connector.ts";

export interface ConnectorPart {
  readonly role: "converter" | "header_converter" | "transformation" | "predicate";
  /** The plug-in's name or class. */
  readonly name: string;
  /** What the names of its settings begin with. */
  readonly prefix: string;
}

export function partsOf(config: Config): ConnectorPart[] {
  const steps = (list: string, role: ConnectorPart["role"]) =>
    commaList(config[list]).map((step) => ({ role, setting: `${list}.${step}.type`, prefix: `${list}.${step}.` }));
  const converter = (setting: string, role: ConnectorPart["role"]) => ({ role, setting, prefix: `${setting}.` });
  return [
    converter("key.converter", "converter"),
    converter("value.converter", "converter"),
    converter("header.converter", "header_converter"),
    ...steps("transforms", "transformation"),
    ...steps("predicates", "predicate"),
  ].flatMap(({ prefix, role, setting }) => {
    const name = config[setting]?.trim() ?? "";
    return name === "" ? [] : [{ role, name, prefix }];
  });
}
