// Rewrites chosen fields in Protobuf's wire format. A field's choice also holds for its repetitions and the values of its map.
import {
  BinaryReader,
  type DescField,
  type DescMessage,
  FeatureSet_FieldPresence as Presence,
  ScalarType,
  WireType,
} from "../protobuf/base/bufbuild.ts";
import type { ProtobufSchema } from "../protobuf/index.ts";
import { messageAt } from "../protobuf/messages.ts";
import { ValueError } from "../schema.ts";
import {
  type FieldChange,
  type FieldChoice,
  type FieldRewriter,
  hasOnlyOtherFields,
  leadingTo,
  reachable,
  varint,
} from "./rewriter.ts";

/** What to do with the fields of a message or of a map's entry, by their numbers. */
type Plan = Map<number, { readonly isString: boolean; readonly isImplicit: boolean } | { readonly inner: Plan }>;

const depthMax = 1000;
const mapValueNumber = 2;
const empty = Buffer.alloc(0);

const innerMessages = ({ fields }: DescMessage): DescMessage[] => fields.flatMap(({ message }) => message ?? []);
const pathOf = ({ name, parent }: DescField): string => `${parent.typeName}.${name}`;
const isText = ({ scalar }: DescField): boolean => scalar === ScalarType.STRING || scalar === ScalarType.BYTES;

export function protobufRewriter(schema: ProtobufSchema, choice: FieldChoice): FieldRewriter {
  const messages = reachable(schema.file.messages, (one) => [...one.nestedMessages, ...innerMessages(one)]);
  const all = [...messages].flatMap(({ fields }) => fields);
  const chosen = new Set(all.filter((field) => choice(pathOf(field), schema.tagsOf(field))));
  const withChosen = leadingTo(
    messages,
    innerMessages,
    [...chosen].map(({ parent }) => parent),
  );
  const plans = new Map([...withChosen].map((message): [DescMessage, Plan] => [message, new Map()]));
  for (const field of all) {
    const inner = field.message === undefined ? undefined : plans.get(field.message);
    if (inner === undefined && !(chosen.has(field) && isText(field))) continue;
    const isMap = field.fieldKind === "map";
    const isImplicit = isMap || (field.fieldKind === "scalar" && field.presence === Presence.IMPLICIT);
    const step = inner === undefined ? { isString: field.scalar === ScalarType.STRING, isImplicit } : { inner };
    plans.get(field.parent)!.set(field.number, isMap ? { inner: new Map([[mapValueNumber, step]]) } : step);
  }
  const obstacleOf = (field: DescField): string | null => {
    if (field.message !== undefined) return withChosen.has(field.message) ? null : hasOnlyOtherFields;
    if (isText(field)) return null;
    return field.scalar === undefined ? "is an enum" : `has the type ${ScalarType[field.scalar].toLowerCase()}`;
  };
  return {
    fields: all.map((field) => ({
      path: pathOf(field),
      isChosen: chosen.has(field),
      obstacle: chosen.has(field) ? obstacleOf(field) : null,
    })),
    rewrite(payload, change, { addsEmpty, indexes }) {
      const plan = plans.get(messageAt(schema.file, indexes));
      return plan === undefined ? payload : rewrite(plan, payload, { change, addsEmpty }, 0);
    },
  };
}

function rewrite(plan: Plan, bytes: Buffer, how: { change: FieldChange; addsEmpty: boolean }, depth: number): Buffer {
  if (depth > depthMax) throw new ValueError(`the message is nested deeper than ${depthMax} levels`);
  const parts: Buffer[] = [];
  const add = (number: number, content: Buffer) =>
    parts.push(varint(number * 8 + WireType.LengthDelimited), varint(content.length), content);
  const seen = new Set<number>();
  for (const { number, type, start, content, end } of fieldsIn(bytes)) {
    const step = plan.get(number);
    seen.add(number);
    if (step === undefined) parts.push(bytes.subarray(start, end));
    else if (type === WireType.LengthDelimited)
      add(number, "inner" in step ? rewrite(step.inner, content, how, depth + 1) : how.change(content, step.isString));
    else if (type === WireType.StartGroup && "inner" in step)
      parts.push(
        varint(number * 8 + type),
        rewrite(step.inner, content, how, depth + 1),
        varint(number * 8 + WireType.EndGroup),
      );
    else throw new ValueError(`the field number ${number} has the wrong wire type`);
  }
  for (const [number, step] of how.addsEmpty ? plan : [])
    if ("isImplicit" in step && step.isImplicit && !seen.has(number)) add(number, how.change(empty, step.isString));
  return Buffer.concat(parts);
}

function fieldsIn(bytes: Buffer) {
  const reader = new BinaryReader(bytes);
  const found: { number: number; type: WireType; start: number; content: Buffer; end: number }[] = [];
  try {
    while (reader.pos < reader.len) {
      const start = reader.pos;
      const [number, type] = reader.tag();
      const { length } = type === WireType.LengthDelimited ? reader.bytes() : reader.skip(type, number);
      const end = reader.pos;
      const trailer = type === WireType.StartGroup ? varint(number * 8 + WireType.EndGroup).length : 0;
      found.push({ number, type, start, content: bytes.subarray(end - length, end - trailer), end });
    }
  } catch (error) {
    throw new ValueError(`the message is damaged: ${(error as Error).message}`);
  }
  return found;
}
