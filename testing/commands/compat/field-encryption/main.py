"""Confluent's Python client with encrypted fields: reads the record of each case in FILE, and adds one of its own.
main.py REGISTRY FILE, with the secret in LOCAL_SECRET"""
import base64
import json
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.schema_registry.rules.encryption.encrypt_executor import FieldEncryptionExecutor
from confluent_kafka.schema_registry.rules.encryption.localkms.local_driver import LocalKmsDriver
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

url, path = sys.argv[1:]
LocalKmsDriver.register()
FieldEncryptionExecutor.register()
registry = SchemaRegistryClient({"url": url})
LATEST = {"auto.register.schemas": False, "use.latest.version": True}
classes = {}


def person_class(subject):
    if not classes:
        text = registry.get_latest_version(subject, fmt="serialized").schema.schema_str
        file = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(text))
        file.name = "person.proto"
        descriptor_pool.Default().Add(file)
        classes["Person"] = message_factory.GetMessageClass(descriptor_pool.Default().FindMessageTypeByName("hr.Person"))
    return classes["Person"]


def tools(case):
    """The serializer, the deserializer and the expected value."""
    value = json.loads(json.dumps(case["value"]), object_hook=lambda o: bytes(o["data"]) if o.get("type") == "Buffer" else o)
    if case["format"] == "avro":
        return AvroSerializer(registry, None, conf=LATEST), AvroDeserializer(registry), value
    if case["format"] == "json":
        return JSONSerializer(None, registry, conf=LATEST), JSONDeserializer(None, schema_registry_client=registry), value
    person = person_class(case["ours"] + "-value")
    return ProtobufSerializer(person, registry, conf=LATEST), ProtobufDeserializer(person, {}, registry), person(**value)


def read(case):
    _, deserializer, value = tools(case)
    found = deserializer(base64.b64decode(case["record"]), SerializationContext(case["ours"], MessageField.VALUE))
    assert found == value, "read %r" % (found,)


def write(case):
    for topic, key in (("theirs", "answer"), ("ours", "sameKey")):
        serializer, _, value = tools(case)
        case[key] = base64.b64encode(serializer(value, SerializationContext(case[topic], MessageField.VALUE))).decode()


with open(path, encoding="utf-8") as source:
    cases = json.load(source)
for case in cases:
    for work in (read, write):
        name = "python %ss %s" % (work.__name__, case["name"])
        try:
            work(case)
            print("ok " + name, flush=True)
        except Exception as error:  # every failure is a line of its own
            print("FAIL %s: %s" % (name, " ".join(("%r %r" % (error, error.__cause__)).split())), flush=True)
with open(path, "w", encoding="utf-8") as target:
    json.dump(cases, target)
print("done")
