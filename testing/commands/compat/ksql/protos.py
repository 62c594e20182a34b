"""Compiles Protobuf schemas with protoc, as the author of a consumer or a producer would."""
import os
import tempfile

from confluent_kafka.schema_registry.confluent import meta_pb2
from confluent_kafka.schema_registry.confluent.type import decimal_pb2
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, timestamp_pb2
from google.type import date_pb2, timeofday_pb2
from grpc_tools import protoc

IMPORTED = [descriptor_pb2, timestamp_pb2, date_pb2, timeofday_pb2, meta_pb2, decimal_pb2]


def message_class(text):
    """The class of the schema's first message."""
    known = descriptor_pb2.FileDescriptorSet()
    for module in IMPORTED:
        known.file.add().ParseFromString(module.DESCRIPTOR.serialized_pb)
    with tempfile.TemporaryDirectory() as folder:
        source, imported, compiled = (os.path.join(folder, name) for name in ["own.proto", "in", "out"])
        with open(source, "w") as file:
            # Confluent's converter, and so ksqlDB, uses the options of this file without importing it.
            file.write(text + ('import "confluent/meta.proto";' if "confluent.field_meta" in text else ""))
        with open(imported, "wb") as file:
            file.write(known.SerializeToString())
        arguments = [f"-I{folder}", f"--descriptor_set_in={imported}", f"--descriptor_set_out={compiled}", source]
        if protoc.main(["protoc", *arguments]) != 0:
            raise ValueError(f"protoc refuses {text}")
        with open(compiled, "rb") as file:
            own = descriptor_pb2.FileDescriptorSet.FromString(file.read()).file[0]
    pool = descriptor_pool.DescriptorPool()
    for file in [*known.file, own]:
        pool.Add(file)
    name = ".".join(filter(None, [own.package, own.message_type[0].name]))
    return message_factory.GetMessageClass(pool.FindMessageTypeByName(name))
