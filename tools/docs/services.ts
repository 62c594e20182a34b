// Generates docs/reference/services.md from the services' tables of settings.

import { serviceTable } from "@blumfeld/cli/services/service-table.ts";
import type { ServiceDefinitions } from "@blumfeld/service";
import { httpSettings } from "@blumfeld/service";
import { defaultText, escaped } from "./configuration.ts";

const opening = `# Settings of services

This page lists the settings of the Schema Registry, Kafka Connect and the other services. Their names and meanings are those
of the products that they replace, so existing properties files work unchanged. \`npm run codegen\` generates this page.

\`blum start --with NAME\` starts a service [together with a broker](../run/with-services.md). \`blum NAME start --config FILE\` starts
it alone, for any Kafka cluster.

The option \`--set name=value\` overrides an environment variable, which overrides the file. \`blum start\` takes \`--set NAME.setting=value\`.
Values may have placeholders, such as \`\${file:/run/secrets/login:password}\`, if \`config.providers\` declares their providers. The settings of the Kafka clients that a
service uses (\`bootstrap.servers\`, \`security.protocol\`, \`sasl.…\`, \`ssl.…\`) may need a prefix, which the service's section below gives.
`;

const versions =
  "Each address serves HTTP/1.1 and HTTP/2 ([how, and with which limits](../internals/design/service.md#http2)).";

function table(definitions: ServiceDefinitions): string {
  const lines = Object.entries(definitions).map(([name, definition]) => {
    const type = `${definition.type.toLowerCase()}${definition.type === "PASSWORD" ? " (secret)" : ""}`;
    const mayBe = escaped(definition.valid?.meaning ?? "");
    return `| \`${name}\` | ${type} | ${defaultText(definition)} | ${mayBe} | ${escaped(definition.text)} |`;
  });
  return ["| setting | type | default | may be | what it does |", "| --- | --- | --- | --- | --- |", ...lines].join(
    "\n",
  );
}

export async function servicesDocument(): Promise<string> {
  const sections = [`${opening}\n## HTTP, of every service\n\n${versions}\n\n${table(httpSettings)}`];
  for (const row of serviceTable) {
    const { clusterPrefix, environmentPrefix, port, settings, title } = await row.load();
    const clientSettings = clusterPrefix === "" ? "have no prefix" : `begin with \`${clusterPrefix}\``;
    const sentences = [
      `Start this service with \`blum ${row.name} start\`. It listens on port ${port} by default.`,
      `The settings of its Kafka clients ${clientSettings}.`,
      `The names of its environment variables begin with \`${environmentPrefix}\`.`,
    ];
    sections.push(`## ${title}\n\n${sentences.join("\n")}\n\n${table(settings)}`);
  }
  return `${sections.join("\n\n")}\n`;
}
