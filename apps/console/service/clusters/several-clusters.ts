// One address for several clusters. Each further cluster has a whole console of its own below `clusters/NAME/`, so
// that logins, permissions, services and masks never pass from one cluster to another.
import { problem, SettingsRefused } from "@blumfeld/core/model/settings";
import {
  type Service,
  type ServiceContext,
  type ServiceOptions,
  ServiceRefused,
  type StartedService,
} from "@blumfeld/service";
import type { ClusterLink } from "../../contract/index.ts";
import type { ConsoleSettings } from "../requests/settings.ts";

type Context = ServiceContext<ConsoleSettings>;

/** What the consoles at one address know of each other. */
export interface Siblings {
  /** All clusters, as the page of this one reaches them. Empty if there is only one. */
  readonly links: readonly ClusterLink[];
  /** Each console adds a function that says whether nobody has used it for a time. */
  readonly idleChecks: ((idleMs: number) => boolean)[];
}

const settingName = "blumfeld.clusters";
const brokerAddress = /^([\w.-]+|\[[\da-f:]+\]):\d+$/i;

/** Starts the console of the main settings, and one for each entry of `blumfeld.clusters`. */
export async function startClusters(
  context: Context,
  service: Service<ConsoleSettings>,
  startOne: (context: Context, siblings: Siblings) => Promise<StartedService>,
): Promise<StartedService> {
  const { cluster, settings } = context;
  const others = entriesOf(settings.get(settingName));
  const first = settings.get("blumfeld.cluster.label") || [cluster.bootstrapServers].flat().join(",");
  const places = [{ name: first, folder: "" }, ...others.map(({ name }) => ({ name, folder: `clusters/${name}/` }))];
  const idleChecks: Siblings["idleChecks"] = [];
  const siblingsAt = (own: string): Siblings => ({
    idleChecks,
    links: (others.length === 0 ? [] : places).map(({ folder, name }) => ({
      name,
      url: (own === "" ? "./" : "../../") + folder,
      isShown: folder === own,
    })),
  });
  for (const { name, source } of others) {
    const start = (below: Context): Promise<StartedService> => {
      refuseMainSettings(below);
      return startOne(below, siblingsAt(`clusters/${name}/`));
    };
    const options: ServiceOptions = {
      ...(brokerAddress.test(source) ? { bootstrapServers: source } : { propertiesFile: source }),
      defaults: { "blumfeld.cluster.label": name },
      properties: settings.get("blumfeld.read.only") ? { "blumfeld.read.only": true } : {},
    };
    await context.startBelow(`/clusters/${name}`, { ...service, start }, options).catch((error: unknown) => {
      const { message, nextStep = "check that entry and its file" } = error as Error & { nextStep?: string };
      throw new ServiceRefused(`the cluster ${name} of ${settingName} (${source}): ${message}`, nextStep);
    });
  }
  return startOne(context, siblingsAt(""));
}

function entriesOf(texts: readonly string[]): { readonly name: string; readonly source: string }[] {
  const names = new Set<string>();
  return texts.map((text) => {
    const [, name, source] = /^([A-Za-z\d][\w.-]{0,63})\s*=\s*(.+)$/.exec(text) ?? [];
    if (name === undefined || source === undefined) {
      const nextStep = "write NAME=FILE or NAME=HOST:PORT; a name has up to 64 letters, digits, dots, _ and -";
      throw new SettingsRefused([problem(settingName, null, `has the invalid entry "${text}"`, nextStep)]);
    }
    if (names.has(name))
      throw new SettingsRefused([problem(settingName, null, `names ${name} twice`, "give each cluster its own name")]);
    names.add(name);
    return { name, source };
  });
}

function refuseMainSettings({ settings }: Context): void {
  const problems = ([settingName, "blumfeld.idle.end.ms"] as const)
    .filter((name) => settings.isGiven(name))
    .map((name) => problem(name, null, "applies to all clusters", "set it in the main settings instead"));
  if (problems.length > 0) throw new SettingsRefused(problems);
}
