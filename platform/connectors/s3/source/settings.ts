// The settings of the S3 source, with the names and defaults of Confluent's.
import { definePluginSettings, pluginSetting } from "@blumfeld/connect";
import {
  atLeast,
  className,
  high,
  int,
  list,
  long,
  low,
  medium,
  oneOfAnyCase,
  otherOptions,
  required,
  string,
} from "@blumfeld/core/settings";
import { licenceSettings, needlessSettings } from "../../base/other-options.ts";
import { placeSettings } from "../place.ts";

const objects = { group: "Objects" };

export const sourceSettings = definePluginSettings({
  ...placeSettings,
  "format.class": pluginSetting(
    className(required, high),
    "What the objects hold. `JsonFormat`: a JSON value on each line. `AvroFormat`: Avro container files. `StringFormat`: lines of text. `ByteArrayFormat`: bytes between separators. Objects whose name ends with `.gz` are decompressed.",
    objects,
  ),
  mode: pluginSetting(
    string("RESTORE_BACKUP", high, oneOfAnyCase("RESTORE_BACKUP", "GENERIC")),
    "`RESTORE_BACKUP` reads what the S3 sink wrote, into the same topics and partitions. `GENERIC` reads any objects, into the topics of `topic.regex.list`.",
    objects,
  ),
  "topics.dir": pluginSetting(string("topics", high), "The folder to read. Empty: the whole bucket.", objects),
  "topic.regex.list": pluginSetting(
    list([], medium),
    "For `GENERIC`: which objects go to which topic, as `topic:expression`. The expression has to match the whole key. The first that matches counts, and objects without a match are not read.",
    objects,
  ),
  "format.bytearray.separator": pluginSetting(
    string(null, low),
    "What ends a record in `ByteArrayFormat`. Default: the end of a line.",
    objects,
  ),
  "format.bytearray.extension": pluginSetting(
    string(".bin", low),
    "The end of the names of the objects that `ByteArrayFormat` reads with `RESTORE_BACKUP`.",
    objects,
  ),
  "directory.delim": pluginSetting(string("/", low), "What stands between folders.", objects),
  "file.delim": pluginSetting(string("+", low), "What stands between the parts of an object's name.", objects),
  "s3.poll.interval.ms": pluginSetting(long(60_000, medium, atLeast(1)), "How often to look for new objects.", objects),
  "record.batch.max.size": pluginSetting(
    int(200, medium, atLeast(1)),
    "The most records that are handed over at once.",
    objects,
  ),
  ...licenceSettings,
  ...needlessSettings({
    "task.batch.size": "each task looks for its objects itself",
    "partitioner.class": "objects are found in any folders",
    "partition.field.name": "objects are found in any folders",
    "path.format": "objects are found in any folders",
    timezone: "objects are found in any folders",
    locale: "objects are found in any folders",
    "parse.error.topic.prefix": "an object that cannot be read fails the task",
  }),
  ...otherOptions({
    refused: {
      "behavior.on.error": ["move objects that cannot be read out of topics.dir, and remove it", "fail"],
      "file.discovery.starting.timestamp": ["choose the objects by their keys in topic.regex.list", "0"],
      "format.json.schema.enable": ["use format.class=AvroFormat to keep the schemas", "false"],
      "s3.ssea.name": ["remove it: the server decrypts what it has encrypted", "AES256", "aws:kms"],
    },
    withoutEffect: {
      "storage.class": "objects are always in S3",
      "partition.duration.ms": "objects are found in any folders",
      "timestamp.*": "objects are found in any folders",
      "filename.offset.zero.pad.width": "offsets of any width are read",
      "connect.meta.data": "Connect's properties in Avro's schemas are always read",
      "enhanced.avro.schema.support": "Avro's schemas always keep enums and namespaces",
    },
  }),
});

/** The settings with which the connector tells each task its number and the number of tasks. From these the task knows which objects to read. */
export const taskSettings = { number: "blumfeld.task.number", count: "blumfeld.task.count" } as const;
