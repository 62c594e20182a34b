"""Confluent's deserializers read what queries write, and inferred streams read what its serializers write.
with_serdes.py GIVEN, where GIVEN is JSON (see clients.ts)."""
import base64
import datetime
import json
from decimal import Decimal

from checks import check, done, same
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import SerializationContext
from given import WAIT_S, given, types
from google.protobuf import json_format
from ksqldb import KSQLdbClient
from protos import message_class

PARTS = ["key", "value"]
cluster = {"bootstrap.servers": given["bootstrap"]}
registry = SchemaRegistryClient({"url": given["registryUrl"]})
ksql = KSQLdbClient(given["url"])
plain = {"use.deprecated.format": False}

VALUE = {name: value for name, value in types["row"].items() if name != "ID"}
NULLS = dict.fromkeys(VALUE)
SEEN = datetime.datetime(2026, 1, 31, 8, 0, 1, 250000, datetime.timezone.utc)


def entries(**pairs):
    return [{"key": key, "value": value} for key, value in pairs.items()]


def proto_decimal(unscaled, length, **rest):
    return {"value": base64.b64encode(unscaled.to_bytes(length, "big", signed=True)).decode(), **rest}


# The row of all-types.json, and a row of nulls, as each deserializer returns them.
READ = {
    "AVRO": [
        {
            **VALUE,
            "PRICE": Decimal("-1234.56"),
            "RAW": b"\x00\xff\x10",
            "BORN": datetime.date(1969, 7, 20),
            "WAKES": datetime.time(6, 30, 15),
            "SEEN": SEEN,
            "SCORES": entries(a=1, b=-2),
            "PLACE": {"CITY": "Riga", "STOPS": [{"KM": Decimal("1.5")}, {"KM": Decimal("20.1")}]},
        },
        NULLS,
    ],
    "JSON_SR": [{**VALUE, "BORN": -165, "WAKES": 23415000, "SEEN": 1769846401250, "SCORES": entries(a=1, b=-2)}, NULLS],
    "PROTOBUF": [
        {
            **VALUE,
            "BIG": str(VALUE["BIG"]),
            "PRICE": proto_decimal(-123456, 3, precision=6, scale=2),
            "BORN": {"year": 1969, "month": 7, "day": 20},
            "WAKES": {"hours": 6, "minutes": 30, "seconds": 15},
            "SEEN": "2026-01-31T08:00:01.250Z",
            "SCORES": entries(a=1, b=-2),
            "PLACE": {
                "CITY": "Riga",
                "STOPS": [
                    {"KM": proto_decimal(15, 1, precision=2, scale=1)},
                    {"KM": proto_decimal(201, 2, precision=3, scale=1)},
                ],
            },
        },
        {},
    ],
}


def deserializer(form, subject):
    if form == "AVRO":
        return AvroDeserializer(registry)
    if form == "JSON_SR":
        return JSONDeserializer(None, schema_registry_client=registry)
    read = ProtobufDeserializer(message_class(registry.get_latest_version(subject).schema.schema_str), plain, registry)
    return lambda *args: json_format.MessageToDict(read(*args), preserving_proto_field_name=True)


def records_of(topic, form, count):
    read = {part: deserializer(form, f"{topic}-{part}") for part in PARTS}
    consumer = Consumer({**cluster, "group.id": topic, "enable.auto.commit": False, "fetch.wait.max.ms": 50})
    consumer.assign([TopicPartition(topic, 0, OFFSET_BEGINNING)])
    messages = consumer.consume(count, WAIT_S)
    consumer.close()
    return [[read[part](getattr(each, part)(), SerializationContext(topic, part)) for part in PARTS] for each in messages]


def run(statements):
    return ksql.ksql(statements, {"auto.offset.reset": "earliest"})


def same_fields(what, want, got):
    same(f"fields of {what}", sorted(want), sorted(got))
    for name in want:
        same(f"{name} of {what}", want[name], got[name])


def sink(form):
    run(f"CREATE STREAM sink_{form} WITH (FORMAT='{form}') AS SELECT * FROM serde_things;")
    records = records_of(f"SINK_{form}", form, 2)
    same("keys", [{"ID": 1}, {"ID": 2}] if form == "PROTOBUF" else [1, 2], [key for key, _ in records])
    for want, (_, got) in zip(READ[form], records):
        same_fields("the value", want, got)


def wide_key(form):
    names = [name for name in VALUE if name != "SCORES"]
    keys = ", ".join(names)
    run(f"CREATE TABLE keyed_{form} WITH (FORMAT='{form}') AS SELECT {keys}, COUNT(*) AS n FROM serde_things GROUP BY {keys};")
    [[key, value]] = records_of(f"KEYED_{form}", form, 1)
    same_fields("the key", {name: READ[form][0][name] for name in names}, key)
    same("the value", {"N": "1" if form == "PROTOBUF" else 1}, value)


def avro_field(name, kind, logical=None, **rest):
    return {"name": name, "type": {"type": kind, "logicalType": logical, **rest} if logical else kind}


def avro_writers():
    stop = {"type": "record", "name": "Stop", "fields": [avro_field("km", "bytes", "decimal", precision=4, scale=1)]}
    stops = avro_field("stops", {"type": "array", "items": stop})
    city = avro_field("city", {"type": "enum", "name": "City", "symbols": ["Oslo", "Riga"]})
    fields = [
        *map(avro_field, ["flag", "big", "ratio"], ["boolean", "long", "float"]),
        avro_field("price", "bytes", "decimal", precision=6, scale=2),
        *map(avro_field, ["text", "raw"], [["null", "string"], "bytes"]),
        *map(avro_field, ["born", "wakes", "seen"], ["int", "int", "long"], ["date", "time-millis", "timestamp-millis"]),
        avro_field("tags", {"type": "array", "items": "string"}),
        avro_field("scores", {"type": "map", "values": "int"}),
        avro_field("place", {"type": "record", "name": "Place", "fields": [city, stops]}),
    ]
    schema = json.dumps({"type": "record", "name": "Thing", "fields": fields})
    value = lower({**READ["AVRO"][0], "SCORES": VALUE["SCORES"]})
    return (AvroSerializer(registry, '"int"'), 1), (AvroSerializer(registry, schema), value)


def json_writers():
    def logical(name, kind, **rest):
        return {"type": "integer", "title": f"org.apache.kafka.connect.data.{name}", "connect.type": kind, **rest}

    def decimal(precision, scale):
        parameters = {"scale": str(scale), "connect.decimal.precision": str(precision)}
        return logical("Decimal", "bytes", **{"type": "number", "connect.parameters": parameters})

    def struct(**properties):
        indexed = {name: {**each, "connect.index": at} for at, (name, each) in enumerate(properties.items())}
        return {"type": "object", "properties": indexed}

    text, int32 = {"type": "string"}, {"type": "integer", "connect.type": "int32"}
    schema = struct(
        flag={"type": "boolean"},
        big={"type": "integer"},
        ratio={"type": "number"},
        price=decimal(6, 2),
        text={"oneOf": [{"type": "null"}, text]},
        raw={**text, "connect.type": "bytes"},
        born=logical("Date", "int32"),
        wakes=logical("Time", "int32"),
        seen=logical("Timestamp", "int64"),
        tags={"type": "array", "items": text},
        scores={"type": "object", "connect.type": "map", "additionalProperties": int32},
        place=struct(city=text, stops={"type": "array", "items": struct(km=decimal(4, 1))}),
    )
    key, value = (JSONSerializer(json.dumps({"title": "Thing", **each}), registry) for each in [int32, schema])
    return (key, 1), (value, lower({**READ["JSON_SR"][0], "SCORES": VALUE["SCORES"]}))


THING_PROTO = """syntax = "proto3";
package shop;
import "confluent/type/decimal.proto";
import "google/protobuf/timestamp.proto";
import "google/type/date.proto";
import "google/type/timeofday.proto";
message Thing {
  bool flag = 1;
  sint64 big = 2;
  float ratio = 3;
  confluent.type.Decimal price = 4
    [(confluent.field_meta) = {params: [{key: "precision", value: "6"}, {key: "scale", value: "2"}]}];
  optional string text = 5;
  bytes raw = 6;
  google.type.Date born = 7;
  google.type.TimeOfDay wakes = 8;
  google.protobuf.Timestamp seen = 9;
  repeated string tags = 10;
  map<string, int32> scores = 11;
  Place place = 12;
}
message Place {
  enum City { Oslo = 0; Riga = 1; }
  message Stop {
    confluent.type.Decimal km = 1
      [(confluent.field_meta) = {params: [{key: "precision", value: "4"}, {key: "scale", value: "1"}]}];
  }
  City city = 1;
  repeated Stop stops = 2;
}"""


def protobuf_writers():
    Key, Thing = message_class('syntax = "proto3"; message Key { int32 rowkey = 1; }'), message_class(THING_PROTO)
    value = json_format.ParseDict(lower({**READ["PROTOBUF"][0], "SCORES": VALUE["SCORES"]}), Thing())
    return (ProtobufSerializer(Key, registry, plain), Key(rowkey=1)), (ProtobufSerializer(Thing, registry, plain), value)


def lower(value):
    if isinstance(value, dict):
        return {name.lower(): lower(each) for name, each in value.items()}
    return [lower(each) for each in value] if isinstance(value, list) else value


def inferred(form, writers):
    topic = f"written_{form}"
    admin, producer = AdminClient(cluster), Producer(cluster)
    admin.create_topics([NewTopic(topic, 1)])[topic].result()
    key, value = (write(each, SerializationContext(topic, part)) for part, (write, each) in zip(PARTS, writers()))
    producer.produce(topic, value, key)
    same("unsent records", 0, producer.flush(WAIT_S))
    run(f"CREATE STREAM {topic} WITH (KAFKA_TOPIC='{topic}', FORMAT='{form}');")
    header, row = ksql.query_sync(f"SELECT * FROM {topic};", timeout=WAIT_S)
    names = header["columnNames"]
    same_fields("the types", dict(zip(["ROWKEY", *VALUE], types["types"])), dict(zip(names, header["columnTypes"])))
    same_fields("the row", {"ROWKEY": 1, **VALUE}, dict(zip(names, row)))


run(f"CREATE STREAM serde_things ({types['columns']}) WITH (KAFKA_TOPIC='serde', PARTITIONS=1, FORMAT='JSON');")
ksql.inserts_stream("serde_things", [types["row"], {"ID": 2}])
for form, writers in [("AVRO", avro_writers), ("PROTOBUF", protobuf_writers), ("JSON_SR", json_writers)]:
    check(f"reads a sink in {form}, with all types and with nulls", sink, form)
    check(f"reads keys in {form} with all types", wide_key, form)
    check(f"writes {form} with all types for an inferred stream", inferred, form, writers)
done()
