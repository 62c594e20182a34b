// The dialog that writes a record: a new one, or a copy of another one, which the user can edit first. What was not edited is copied byte for byte.
import { useState } from "preact/hooks";
import type { Change, NewBytes, RecordRow, Shown } from "../../contract/index.ts";
import { useAnswer } from "../lib/answer.ts";
import { laidOut, onOneLine } from "../lib/json-text.ts";
import { changeQuery } from "../lib/navigation.ts";
import { ChangeSheet } from "../parts/change-sheet.tsx";
import { draftJson, initialDraft } from "./form-model.ts";
import { HeaderFields, type NewHeader } from "./header-fields.tsx";
import { sentHere } from "./reader.ts";
import { placeOf } from "./rows.ts";
import { SchemaField } from "./schema-form.tsx";

interface SendRecordProps {
  topic: string;
  copyOf?: RecordRow;
  onClose: () => void;
}

/** The text with which the form begins. Null for bytes that are no text, and for a text that was cut off: these can be copied but not edited. */
function editable(shown: Shown | null | undefined): string | null {
  if (!shown || shown.isCut || shown.form === "bytes") return null;
  return shown.form === "json" ? laidOut(shown.text) : shown.text;
}

const wholeSizes: Readonly<Record<number, "int16" | "int32" | "int64">> = { 2: "int16", 4: "int32", 8: "int64" };

/** How to write an edited number or UUID, so that it takes as many bytes as the original. Undefined: as text. */
function numberFormat(
  { bytes, form, text: before }: Shown,
  text: string,
): Extract<NewBytes, { encode?: unknown }>["encode"] {
  if (form === "uuid") return "uuid";
  return form === "number" && [before, text].every((one) => /^-?\d+$/.test(one)) ? wholeSizes[bytes] : undefined;
}

export function SendRecord({ topic, copyOf, onClose }: SendRecordProps) {
  const { value: form } = useAnswer("api/form", { topic, part: "value" });
  const { value: keyForm } = useAnswer("api/form", { topic, part: "key" });
  const firstKey = editable(copyOf?.key) ?? "";
  const firstValue = editable(copyOf?.value);
  const [key, setKey] = useState(firstKey);
  const [hasKey, setHasKey] = useState(copyOf !== undefined && copyOf.key !== null);
  const [value, setValue] = useState(firstValue);
  const [hasValue, setHasValue] = useState(copyOf === undefined || copyOf.value !== null);
  const [partition, setPartition] = useState("");
  const [headers, setHeaders] = useState<readonly NewHeader[]>(() => headersOf(copyOf));
  const field = form?.field ?? null;
  const [draft, setDraft] = useState(() => (field === null ? null : initialDraft(field)));
  const [isForm, setForm] = useState(copyOf === undefined);
  const shownDraft = draft ?? (field === null ? null : initialDraft(field));
  const made = isForm && field !== null && shownDraft !== null ? draftJson(field, shownDraft) : null;
  const text = value ?? (copyOf === undefined ? (form?.example ?? "") : "");

  const part = (
    typed: string,
    first: string | null,
    name: "key" | "value",
    subject: string | null | undefined,
  ): NewBytes => {
    const original = copyOf?.[name] ?? null;
    if (copyOf !== undefined && original !== null && typed === (first ?? ""))
      return { from: { topic: copyOf.topic, partition: copyOf.partition, offset: copyOf.offset, part: name } };
    // For editing, JSON is spread over several lines. If the original was on one line, write the edited JSON on one line too.
    const text = original?.form === "json" && !original.text.includes("\n") ? onOneLine(typed) : typed;
    if (subject) return { text, schema: subject };
    const encode = original === null ? undefined : numberFormat(original, text);
    return encode === undefined ? { text } : { text, encode };
  };
  const isWrong = (made?.errors.length ?? 0) > 0 || !/^\d*$/.test(partition.trim()) || form === undefined;
  const change: Change | null = isWrong
    ? null
    : {
        kind: "records.send",
        topic,
        records: [
          {
            partition: partition.trim() === "" ? undefined : Number(partition),
            key: hasKey ? part(key, editable(copyOf?.key), "key", keyForm?.schema?.subject) : null,
            value: hasValue ? part(made?.json ?? text, firstValue, "value", form?.schema?.subject) : null,
            headers: headers.map(({ name, value, from }) => ({
              name,
              value: from ?? (value === null ? null : { text: value }),
            })),
          },
        ],
      };
  const isBinary = copyOf?.value && firstValue === null;

  return (
    <ChangeSheet
      title={copyOf === undefined ? `Send a record to ${topic}` : `Send ${copyOf.partition} @ ${copyOf.offset} again`}
      change={change}
      verb="Send"
      onClose={onClose}
      onDone={({ sent }) => {
        sentHere.set(sentHere.get() + 1);
        // After sending, the page shows the new copy and no longer the record from which it was made.
        if (copyOf !== undefined && sent?.[0] !== undefined) changeQuery({ open: placeOf(sent[0]) });
      }}
      isWide
      missing="Fill in the fields that are marked."
    >
      <div class="fields two">
        <div class="label">
          <span class="row">
            <label for="record-key">Key</label>
            <Switch label="no key" isOn={!hasKey} onChange={(isOn) => setHasKey(!isOn)} />
          </span>
          <input
            id="record-key"
            class="field data"
            autocomplete="off"
            value={hasKey ? key : ""}
            onInput={(event) => {
              setKey(event.currentTarget.value);
              setHasKey(true);
            }}
          />
        </div>
        <label class="label">
          <span>Partition</span>
          <input
            class="field"
            inputMode="numeric"
            placeholder="by the key"
            value={partition}
            aria-invalid={!/^\d*$/.test(partition.trim())}
            onInput={(event) => setPartition(event.currentTarget.value)}
          />
        </label>
      </div>
      <div class="label">
        <span class="row wrap">
          <label for="record-value">Value</label>
          {form?.schema && <span class="muted small">{form.schema.name}</span>}
          <Switch label="no value" isOn={!hasValue} onChange={(isOn) => setHasValue(!isOn)} />
          {field !== null && hasValue && (
            <button type="button" class="link small push" onClick={() => setForm(!isForm)}>
              {isForm ? "write it as JSON" : "fill in a form"}
            </button>
          )}
        </span>
        {made !== null && field !== null && shownDraft !== null && hasValue ? (
          <SchemaField field={field} draft={shownDraft} onChange={setDraft} errors={made.errors} path="" />
        ) : (
          <textarea
            id="record-value"
            class="field"
            rows={8}
            spellcheck={false}
            disabled={!hasValue}
            placeholder={isBinary ? "The bytes are copied as they are. Text typed here replaces them." : undefined}
            value={text}
            onInput={(event) => setValue(event.currentTarget.value)}
          />
        )}
      </div>
      <HeaderFields headers={headers} onChange={setHeaders} />
    </ChangeSheet>
  );
}

function headersOf(record: RecordRow | undefined): NewHeader[] {
  return (record?.headers ?? []).map((header, index) => ({
    name: header.name,
    value: header.value === null ? null : header.value.text,
    from:
      header.value === null || record === undefined
        ? undefined
        : {
            from: {
              topic: record.topic,
              partition: record.partition,
              offset: record.offset,
              part: "value",
              header: index,
            },
          },
  }));
}

function Switch({ label, isOn, onChange }: { label: string; isOn: boolean; onChange: (isOn: boolean) => void }) {
  return (
    <label class="check small muted">
      <input type="checkbox" checked={isOn} onChange={(event) => onChange(event.currentTarget.checked)} />
      {label}
    </label>
  );
}
