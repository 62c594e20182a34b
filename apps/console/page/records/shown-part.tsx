// A key or a value of an open record: its text in lines, how it was decoded, the other ways to decode it, and buttons that copy or save all of it.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Decoding, Shown, TextPage } from "../../contract/index.ts";
import { failureOf, get, queryText } from "../lib/api.ts";
import { laidOut } from "../lib/json-text.ts";
import { bytes } from "../lib/numbers.ts";
import { say } from "../parts/announce.tsx";
import { CopyButton } from "../parts/copy.tsx";
import { Icon } from "../parts/icons.tsx";
import { Menu } from "../parts/menu.tsx";
import { Notice } from "../parts/notice.tsx";
import { Scrolls } from "../parts/scrolls.tsx";
import { Json } from "../parts/value.tsx";

interface PartPlace {
  topic: string;
  partition: number;
  offset: number;
}

interface ShownPartProps {
  place: PartPlace;
  part: "key" | "value";
  shown: Shown | null;
  none: string;
  others: readonly Decoding[];
  decode: Decoding | undefined;
  onDecode: (decode: Decoding | undefined) => void;
  actions?: ComponentChildren;
}

const decodingNames: Record<Decoding, string> = {
  auto: "Found out for each record",
  text: "Text",
  json: "JSON",
  bytes: "Bytes",
  schema: "By its schema",
  kafka: "Kafka's own format",
  int16: "Integer, 2 bytes",
  int32: "Integer, 4 bytes",
  int64: "Integer, 8 bytes",
  float32: "Floating point, 4 bytes",
  float64: "Floating point, 8 bytes",
  uuid: "UUID",
  protobuf: "Protobuf without a schema",
  messagepack: "MessagePack",
  cbor: "CBOR",
};
const formNames: Record<Shown["form"], string> = {
  json: "JSON",
  text: "Text",
  number: "Integer",
  bytes: "Bytes",
  uuid: "UUID",
  empty: "Empty",
};

/** Fetches the whole of a long text, 64 KiB at a time. */
export async function wholeText(place: PartPlace & { part: "key" | "value"; decode?: Decoding }): Promise<string> {
  const { topic, partition, offset, part, decode } = place;
  let text = "";
  for (let at: number | null = 0; at !== null;) {
    const page: TextPage = await get("api/text", { topic, partition, offset, part, decode, at });
    text += page.text;
    at = page.nextAt;
  }
  return text;
}

export function ShownPart({ place, part, shown, none, others, decode, onDecode, actions }: ShownPartProps) {
  const [more, setMore] = useState<{ text: string; nextAt: number | null } | null>(null);
  const [isAsWritten, setAsWritten] = useState(false);
  const title = part === "key" ? "Key" : "Value";
  if (shown === null)
    return (
      <section class="shown">
        <header class="row">
          <h3>{title}</h3>
        </header>
        <i class="muted">{none}</i>
      </section>
    );

  const isReadable = shown.readable !== undefined && !isAsWritten && more === null;
  const text = more?.text ?? (isReadable ? shown.readable! : shown.text);
  const isCut = more === null ? shown.isCut : more.nextAt !== null;
  const showMore = async (): Promise<void> => {
    try {
      const page = await get("api/text", { ...place, part, decode, at: more?.nextAt ?? 0 });
      setMore({ text: (more?.text ?? "") + page.text, nextAt: page.nextAt });
    } catch (error) {
      say(failureOf(error).message);
    }
  };
  const choices = ["auto", ...others.filter((other) => other !== "auto")] as Decoding[];
  const fileLink = `api/bytes${queryText({ ...place, part })}`;
  return (
    <section class="shown">
      <header class="row">
        <h3>{title}</h3>
        <Menu
          look="quiet small"
          label={`${title}: read it as`}
          items={choices.map((choice) => ({
            label: decodingNames[choice],
            isChosen: choice === (decode ?? "auto"),
            act: () => onDecode(choice === "auto" ? undefined : choice),
          }))}
        >
          <span class="cut">{shown.schema === null ? formNames[shown.form] : schemaName(shown)}</span>{" "}
          <Icon name="down" />
        </Menu>
        <span class="muted small">{bytes(shown.bytes)}</span>
        <span class="row push tight-row">
          {actions}
          <CopyButton of={part} text={shown.isCut ? () => wholeText({ ...place, part, decode }) : text} />
          {part === "value" && (
            <a class="button quiet small" href={fileLink} download>
              Save
            </a>
          )}
        </span>
      </header>
      {shown.trouble !== null && <Notice level="warn">{shown.trouble}</Notice>}
      {shown.trouble === null && shown.form === "bytes" && decode === undefined && (
        <p class="muted small">It is not text, and names no schema.</p>
      )}
      {shown.form === "empty" ? (
        <i class="muted">(empty)</i>
      ) : (
        <Scrolls class="data text" label={title}>
          {shown.form === "json" ? (
            isCut || text.length > 65_536 ? (
              laidOut(text)
            ) : (
              <Json text={text} isLaidOut />
            )
          ) : (
            text
          )}
        </Scrolls>
      )}
      {shown.readable !== undefined && more === null && (
        <p class="muted small">
          {isReadable ? "Shown with the types of its schema." : "Shown as written."}{" "}
          <button type="button" class="link" onClick={() => setAsWritten(isReadable)}>
            {isReadable ? "Show as written" : "Show with its types"}
          </button>
        </p>
      )}
      {isCut && (
        <button type="button" class="button small" onClick={() => void showMore()}>
          Show more of {bytes(shown.bytes)}
        </button>
      )}
    </section>
  );
}

const typeNames = { avro: "Avro", protobuf: "Protobuf", "json-schema": "JSON Schema", kafka: "Kafka" } as const;

const schemaName = (shown: Shown): string =>
  shown.schema === null ? "" : `${typeNames[shown.schema.type]}, ${shown.schema.name}`;
