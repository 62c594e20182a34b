// The S3 sink, which writes topics to objects, and the S3 source, which reads them back.
import { defineSink } from "@blumfeld/connect";
import { version } from "@blumfeld/core/base";
import { systemTimers } from "@blumfeld/host/process";
import { sameTasks } from "../base/same-tasks.ts";
import { bucketPlaces, placeFrom } from "./place.ts";
import { checkLogin } from "./sink/login-check.ts";
import { planFrom, sinkProblems } from "./sink/plan-from-settings.ts";
import { sinkSettings } from "./sink/settings.ts";

export const s3Sink = defineSink({
  kind: "sink",
  name: "S3Sink",
  otherNames: ["io.confluent.connect.s3.S3SinkConnector"],
  version,
  settings: sinkSettings,
  validate: (settings, config) => sinkProblems(settings, config),
  places: bucketPlaces,
  takesUnparsedJson: true,
  // An object that is written again has the same name and records, unless the clock decides about one of them.
  ignoresRepeats: (config) =>
    !(Number(config["rotate.schedule.interval.ms"]) > 0) &&
    (!/(TimeBased|Daily|Hourly)Partitioner/.test(config["partitioner.class"] ?? "") ||
      (config["timestamp.extractor"] ?? "Wallclock") !== "Wallclock"),
  start: () => sameTasks,
  async startTask(context) {
    const [{ S3Objects }, { S3SinkTask }] = await Promise.all([
      import("@blumfeld/host/remote"),
      import("./sink/task.ts"),
    ]);
    const sendsChecksums = context.settings.get("s3.send.digest")?.toLowerCase() === "true";
    const place = { ...placeFrom(context.settings, process.env), sendsChecksums };
    const plan = await planFrom(context.settings, context.logger);
    const objects = new S3Objects(place);
    await checkLogin(objects, systemTimers, context.logger);
    return new S3SinkTask(plan, objects, context);
  },
});

export { s3Source } from "./source/source.ts";
