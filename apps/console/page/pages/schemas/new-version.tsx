// A form that registers a schema. Before that, it says how the schema differs from the newest version, and which readers it would break.
import { useEffect, useState } from "preact/hooks";
import type { SchemaVerdict } from "../../../contract/index.ts";
import { isAborted, post } from "../../lib/api.ts";
import { laidOut } from "../../lib/json-text.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { Notice } from "../../parts/notice.tsx";
import { Words } from "../../parts/words.tsx";

interface NewVersionProps {
  subject?: string;
  type?: string;
  text?: string;
  onClose: () => void;
  onDone?: () => void;
}

const example = '{"type":"record","name":"Order","fields":[{"name":"id","type":"long"}]}';

export function NewVersion({
  subject: known,
  type: knownType = "AVRO",
  text: knownText,
  onClose,
  onDone,
}: NewVersionProps) {
  const [subject, setSubject] = useState(known ?? "");
  const [type, setType] = useState(knownType);
  const first = knownText === undefined ? laidOut(example) : knownType === "PROTOBUF" ? knownText : laidOut(knownText);
  const [text, setText] = useState(first);
  const [verdict, setVerdict] = useState<SchemaVerdict | null>(null);
  const isNew = text !== first || known === undefined;

  useEffect(() => {
    if (known === undefined || text === first) return;
    const ended = new AbortController();
    const timer = setTimeout(() => {
      post("api/schema-check", { subject: known, type, text }, ended.signal).then(setVerdict, (error: unknown) => {
        // If the typed text is no schema, the registry cannot say whether the subject would accept it. The plan below the form then says what is wrong with the
        // text.
        if (!isAborted(error)) setVerdict(null);
      });
    }, 300);
    return () => {
      clearTimeout(timer);
      ended.abort();
    };
  }, [text, type]);

  return (
    <ChangeSheet
      title={known === undefined ? "New schema" : `New version of ${known}`}
      change={subject === "" || !isNew ? null : { kind: "schema.register", subject, type, text }}
      verb="Register"
      onClose={onClose}
      onDone={onDone}
      isWide
      missing={
        subject === ""
          ? "A schema belongs to a subject, such as orders-value."
          : "Change the text to make a new version."
      }
    >
      {known === undefined && (
        <div class="fields two">
          <label class="label">
            <span>Subject</span>
            <input
              class="field data"
              autofocus
              placeholder="orders-value"
              value={subject}
              onInput={(event) => setSubject(event.currentTarget.value.trim())}
            />
          </label>
          <label class="label">
            <span>Type</span>
            <select class="field" value={type} onChange={(event) => setType(event.currentTarget.value)}>
              <option value="AVRO">Avro</option>
              <option value="PROTOBUF">Protobuf</option>
              <option value="JSON">JSON Schema</option>
            </select>
          </label>
        </div>
      )}
      <label class="label">
        <span>Schema</span>
        <textarea
          class="field"
          rows={14}
          spellcheck={false}
          value={text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
      </label>
      {verdict !== null && (
        <Notice level={verdict.isCompatible ? "ok" : "bad"}>
          {verdict.isCompatible ? "Programs that read the version before keep working." : "This would break programs."}
          <ul>
            {verdict.reasons.map((reason) => (
              <li key={reason.path + reason.rule}>
                <code>{reason.path}</code> <Words text={`${reason.text} ${reason.remedy ?? ""}`} />
              </li>
            ))}
            {verdict.differences.map((difference) => (
              <li key={difference} class="muted">
                <Words text={difference} />
              </li>
            ))}
          </ul>
        </Notice>
      )}
    </ChangeSheet>
  );
}
