// Decides whether the sink stores a repeated record only once, in each topic's collection.
import type { Config } from "@blumfeld/connect";

const overridePattern =
  /^(topic\.override\..+\.)(?:document\.id\.strategy|writemodel\.strategy|change\.data\.capture\.handler)$/;

export function ignoresRepeats(config: Config): boolean {
  const prefixes = Object.keys(config).flatMap((name) => overridePattern.exec(name)?.[1] ?? []);
  return ["", ...prefixes].every((prefix) => {
    const settingOf = (name: string): string => (config[prefix + name] ?? config[name] ?? "").trim();
    const writing = settingOf("writemodel.strategy");
    if (settingOf("change.data.capture.handler") !== "" || /BusinessKey/i.test(writing)) return true;
    const generatesIds = /^$|BsonOid|\bUuidStrategy/i.test(settingOf("document.id.strategy"));
    return !generatesIds && !/Insert/i.test(writing);
  });
}
