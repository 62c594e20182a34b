// `blum topic hot` and `blum group why`.
import { diagnoseGroup } from "@blumfeld/operations/diagnosis/group-diagnosis";
import { sampleMsDefault } from "@blumfeld/operations/diagnosis/sampling";
import { diagnoseTopic, type TopicDiagnosis } from "@blumfeld/operations/diagnosis/topic-diagnosis";
import { withAdmin, withConnection } from "@blumfeld/terminal/connection/connection";
import { type CliIo, report } from "@blumfeld/terminal/io";
import { textTable } from "@blumfeld/terminal/text-table";
import type { Command } from "commander";
import { findingLine, type SampleFlags, withSample } from "./sample-output.ts";

const partitionsShownMax = 20;

const sampling = (command: Command): Command =>
  withConnection(command).option(
    "--sample <seconds>",
    "how long to watch; 0 judges only what is stored",
    String(sampleMsDefault / 1000),
  );

export function addHotCommand(topic: Command, io: CliIo): void {
  sampling(
    topic.command("hot").description("Find hot partitions and their cause.").argument("<topic>", "its name"),
  ).action(async (name: string, flags: SampleFlags) => {
    const found = await withSample(io, flags, (options) =>
      withAdmin(io, flags, (admin) => diagnoseTopic(admin, name, options)),
    );
    report(io, flags, found, () => `${partitionsText(found)}\n${found.findings.map(findingLine).join("")}`);
  });
}

export function addWhyCommand(group: Command, io: CliIo): void {
  sampling(group.command("why <group>").description("why a group is behind, and what to do")).action(
    async (name: string, flags: SampleFlags) => {
      const found = await withSample(io, flags, (options) =>
        withAdmin(io, flags, (admin) => diagnoseGroup(admin, name, options)),
      );
      report(io, flags, found, () => found.findings.map(findingLine).join(""));
    },
  );
}

function partitionsText({ basis, partitions }: TopicDiagnosis): string {
  const table = textTable(
    [
      { title: "PARTITION", align: "right", cell: ({ partition }) => partition },
      { title: basis.toUpperCase(), align: "right", cell: ({ records }) => records },
      { title: "BYTES", align: "right", cell: ({ bytes }) => bytes ?? "-" },
      { title: "PER SECOND", align: "right", cell: ({ perSecond }) => perSecond?.toFixed(1) ?? "-" },
      { title: "", cell: ({ isHot }) => (isHot ? "hot" : "") },
    ],
    partitions
      .toSorted((one, other) => Number(other.isHot) - Number(one.isHot) || other.records - one.records)
      .slice(0, partitionsShownMax),
  );
  const more = partitions.length - partitionsShownMax;
  return more > 0 ? `${table}and ${more} more; --json has all\n` : table;
}
