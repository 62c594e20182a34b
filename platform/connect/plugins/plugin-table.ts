// The plug-ins that a worker has. A configuration may name a plug-in in three ways: by its own name (`FileStreamSource`), by the Java class that it stands for
// (`org.apache.kafka.connect.file.FileStreamSourceConnector`), or by the last part of that class (`FileStreamSourceConnector`).
import { nearestName } from "@blumfeld/core/model/settings";
import type { Converter, Predicate, Transform } from "../api/conversion.ts";
import type { Connector, ConnectPlugin } from "../api/plug-in.ts";
import type { PluginFacts } from "../service/parts.ts";
import { whyLeftOut } from "./left-out.ts";

export type { Connector, ConnectPlugin } from "../api/plug-in.ts";

/** The kinds of plug-ins that a setting can name. `connector` is a source or a sink, `header_converter` a converter that can read and write headers. */
export type PluginRole = "connector" | "transformation" | "predicate" | "converter" | "header_converter";

interface PluginOfRole {
  readonly connector: Connector;
  readonly transformation: Transform;
  readonly predicate: Predicate;
  readonly converter: Converter;
  readonly header_converter: Converter;
}

const roleNames: Readonly<Record<PluginRole, string>> = {
  connector: "connector",
  transformation: "transform",
  predicate: "predicate",
  converter: "converter",
  header_converter: "header converter",
};

export class PluginTable {
  readonly #byName = new Map<PluginRole, Map<string, ConnectPlugin>>();
  readonly #infos: PluginFacts[] = [];

  /** If two plug-ins have a name in common, this name selects the first one. */
  constructor(plugins: Iterable<ConnectPlugin>) {
    for (const plugin of plugins) {
      for (const role of rolesOf(plugin)) {
        const names = this.#byName.get(role) ?? new Map<string, ConnectPlugin>();
        this.#byName.set(role, names);
        for (const name of allNames(plugin)) if (!names.has(name)) names.set(name, plugin);
        const type = role === "connector" ? (plugin.kind as "source" | "sink") : role;
        this.#infos.push({ class: classNameOf(plugin), type, version: plugin.version });
      }
    }
    const order = ["source", "sink", "transformation", "predicate", "converter", "header_converter"];
    this.#infos.sort(
      (left, right) =>
        order.indexOf(left.type) - order.indexOf(right.type) ||
        (left.class < right.class ? -1 : Number(left !== right)),
    );
  }

  /** Finds the plug-in with this role and name. Null if there is none. */
  find<R extends PluginRole>(role: R, name: string): PluginOfRole[R] | null {
    return (this.#byName.get(role)?.get(name) ?? null) as PluginOfRole[R] | null;
  }

  /** Returns the plug-in with this role and name. If there is none, throws an error that names a similar plug-in, or all of them. */
  get<R extends PluginRole>(role: R, name: string): PluginOfRole[R] {
    const plugin = this.find(role, name);
    if (plugin !== null) return plugin;
    throw new UnknownPluginError(this.complaint(role, name));
  }

  /** What to tell a user who has named a plug-in that does not exist. */
  complaint(role: PluginRole, name: string): string {
    const known = [...(this.#byName.get(role)?.keys() ?? [])];
    const near = nearestName(name, known);
    const own = [...new Set(this.#byName.get(role)?.values() ?? [])].map((plugin) => plugin.name).sort();
    const nextStep = near === null ? `there are ${own.join(", ") || "none"}` : `did you mean ${near}?`;
    return `there is no ${roleNames[role]} ${JSON.stringify(name.slice(0, 200))}; ${whyLeftOut(name) ?? nextStep}`;
  }

  /** The plug-in with this name, whichever kind of plug-in it is. Null if there is none. */
  findAny(name: string): ConnectPlugin | null {
    for (const names of this.#byName.values()) if (names.has(name)) return names.get(name)!;
    return null;
  }

  /** Returns the plug-ins in the form in which `GET /connector-plugins` lists them. */
  list({ connectorsOnly = true }: { readonly connectorsOnly?: boolean } = {}): readonly PluginFacts[] {
    return this.#infos.filter(({ type }) => !connectorsOnly || type === "source" || type === "sink");
  }
}

export class UnknownPluginError extends Error {
  override readonly name = "UnknownPluginError";
}

/** The Java class that the plug-in stands for, or its own name if there is none. The REST API and dead letters name plug-ins in this way. */
export function classNameOf(plugin: ConnectPlugin): string {
  return plugin.otherNames?.find((name) => name.includes(".")) ?? plugin.name;
}

function allNames(plugin: ConnectPlugin): readonly string[] {
  const names = [plugin.name, ...(plugin.otherNames ?? [])];
  return [...names, ...names.map((name) => name.slice(name.lastIndexOf(".") + 1))];
}

function rolesOf(plugin: ConnectPlugin): readonly PluginRole[] {
  switch (plugin.kind) {
    case "source":
    case "sink":
      return ["connector"];
    case "converter": {
      const { parts = ["key", "value", "header"] } = plugin;
      return [
        ...(parts.some((part) => part !== "header") ? (["converter"] as const) : []),
        ...(parts.includes("header") ? (["header_converter"] as const) : []),
      ];
    }
    default:
      return [plugin.kind];
  }
}
