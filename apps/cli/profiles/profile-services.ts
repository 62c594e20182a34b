// The options by which `blum profile` names a cluster's services.
import { commaList, withoutUrlSecrets } from "@blumfeld/core/base";
import type { Profile } from "@blumfeld/terminal/connection/profile-file";
import { calledServices } from "@blumfeld/terminal/connection/service-address";
import { CliFailure } from "@blumfeld/terminal/failure";
import { exitCode } from "@blumfeld/terminal/io";
import type { Command } from "commander";

const services = Object.entries({
  ...calledServices,
  rest: { title: "REST proxy, for the console", flag: "rest" },
  mqtt: { title: "MQTT gateway, for the console", flag: "mqtt" },
} as const).map(([name, { flag, title }]) => ({ name, flag, title }));

export type ServiceFlags = { readonly [Flag in (typeof services)[number]["flag"] | "shared"]?: string };

export function withServiceOptions(command: Command): Command {
  for (const { flag, title } of services) command.option(`--${flag} <url>`, `the cluster's ${title}`);
  return command.option(
    "--shared <services>",
    "those that run on another cluster on purpose, such as registry,catalog",
  );
}

/** The profile with the services that the options name. An empty URL removes a service. */
export function withServices(profile: Profile, flags: ServiceFlags): Profile {
  const urls = services.flatMap(({ flag, name }) => {
    const url = flags[flag] ?? profile.services?.[name];
    if (!url) return [];
    if (commaList(url).every((one) => /^https?:\/\//i.test(one) && URL.canParse(one))) return [[name, url]];
    const message = `--${flag} ${withoutUrlSecrets(url)} is not an HTTP URL`;
    throw new CliFailure(message, "write it as https://HOST:PORT", exitCode.usage);
  });
  const shared = flags.shared === undefined ? {} : { shared: commaList(flags.shared).map(serviceNamed) };
  return { ...profile, services: Object.fromEntries(urls), ...shared };
}

function serviceNamed(text: string): string {
  const found = services.find(({ flag }) => flag === text);
  if (found !== undefined) return found.name;
  const nextStep = `the services are ${services.map(({ flag }) => flag).join(", ")}`;
  throw new CliFailure(`--shared ${text} is not a service`, nextStep, exitCode.usage);
}

export interface ShownService {
  readonly service: string;
  readonly url: string;
  readonly isShared: boolean;
}

/** The profile's services under the names of their options, and without passwords. */
export const shownServices = (profile: Profile): ShownService[] =>
  services.flatMap(({ flag, name }) => {
    const url = profile.services?.[name];
    const isShared = profile.shared?.includes(name) === true;
    return url === undefined ? [] : [{ service: flag, url: withoutUrlSecrets(url), isShared }];
  });
