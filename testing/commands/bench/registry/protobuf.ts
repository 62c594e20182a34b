// Compares our Protobuf codec with protobufjs and @bufbuild/protobuf on the same record, and with avsc on that record in Avro.

import { ProtobufSchema } from "@blumfeld/schemas/protobuf/index.ts";
import { create, fromBinary, toBinary } from "@bufbuild/protobuf";
import avsc from "avsc";
import protobufjs from "protobufjs";
import type { CodecContest } from "./codec-times.ts";

const proto = `syntax = "proto3";
package bench;
message Order {
  string id = 1;
  int64 placed_at = 2;
  Customer customer = 3;
  repeated Item items = 4;
  Status status = 5;
  double total = 6;
  bool is_gift = 7;
  repeated int32 codes = 8;
  string note = 9;
}
message Customer { string name = 1; string email = 2; uint32 visits = 3; }
message Item { string sku = 1; int32 count = 2; double price = 3; }
enum Status { NEW = 0; PAID = 1; SENT = 2; }
`;

const record = {
  id: "order-00017",
  placedAt: 1_766_534_400_123n,
  customer: { name: "Ada Lovelace", email: "ada@example.org", visits: 42 },
  items: [
    { sku: "A-100", count: 2, price: 19.99 },
    { sku: "B-7", count: 1, price: 5 },
    { sku: "C-2345", count: 300, price: 0.25 },
  ],
  status: "PAID",
  total: 119.98,
  isGift: true,
  codes: [1, 20, 300, 4000],
  note: "Please leave it at the door, behind the flower pot.",
};

const numbers = { ...record, status: 1 };

export function protobufContests(): readonly CodecContest[] {
  const schema = new ProtobufSchema(proto, []);
  const own = schema.codec();
  const bytes = Buffer.from(own.encode(record));
  const js = protobufjs.parse(proto).root.lookupType("bench.Order");
  const jsRecord = js.create({ ...numbers, placedAt: Number(record.placedAt) });
  const desc = schema.file.messages[0]!;
  const bufRecord = create(desc, numbers as never);
  const avro = avsc.Type.forValue({ ...numbers, placedAt: Number(record.placedAt) });
  const avroRecord = { ...numbers, placedAt: Number(record.placedAt) };
  const avroBytes = avro.toBuffer(avroRecord);
  return [
    {
      name: "Protobuf order, encode",
      ours: () => own.encode(record),
      others: [() => js.encode(jsRecord).finish(), () => toBinary(desc, bufRecord), () => avro.toBuffer(avroRecord)],
    },
    {
      name: "Protobuf order, decode",
      ours: () => own.decode(bytes),
      others: [() => js.decode(bytes), () => fromBinary(desc, bytes), () => avro.fromBuffer(avroBytes)],
    },
  ];
}
