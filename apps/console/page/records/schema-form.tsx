// The form for a record whose schema is known, with an input for each field of the schema.
import { useId } from "preact/hooks";
import type { FormField } from "../../contract/index.ts";
import { canBeLeftOut, type Draft, type FormError, initialDraft } from "./form-model.ts";

const leftOut = "omitted";

interface FieldProps {
  field: FormField;
  draft: Draft;
  onChange: (draft: Draft) => void;
  errors: readonly FormError[];
  path: string;
}

export function SchemaField({ field, draft, onChange, errors, path }: FieldProps) {
  const id = useId();
  const parts = field.fields ?? [];
  const below = (name: string): string => (path === "" ? name : `${path}.${name}`);
  const changePart = (index: number, part: Draft): void => {
    const next = [...draft.parts];
    next[index] = part;
    onChange({ ...draft, parts: next });
  };
  const error = errors.find((one) => one.path === path);
  const describedBy = error === undefined ? undefined : `${id}-error`;

  if (field.kind === "record")
    return (
      <fieldset class="fields">
        {path !== "" && <legend>{field.name}</legend>}
        {parts.map((part, index) => (
          <SchemaField
            key={part.name}
            field={part}
            draft={draft.parts[index] ?? initialDraft(part)}
            onChange={(next) => changePart(index, next)}
            errors={errors}
            path={below(part.name)}
          />
        ))}
      </fieldset>
    );
  if (field.kind === "union") {
    const branch = parts[draft.branch];
    return (
      <div class="label">
        <label for={id}>{field.name}</label>
        <select
          id={id}
          class="field"
          value={draft.branch}
          onChange={(event) => onChange({ ...draft, branch: Number(event.currentTarget.value) })}
        >
          {canBeLeftOut(field) && <option value={-1}>{leftOut}</option>}
          {parts.map((part, index) => (
            <option key={part.name || part.kind} value={index}>
              {part.kind === "null" ? "no value (null)" : part.name || part.kind}
            </option>
          ))}
        </select>
        {branch !== undefined && branch.kind !== "null" && (
          <SchemaField
            field={branch}
            draft={draft.parts[draft.branch] ?? initialDraft(branch)}
            onChange={(next) => changePart(draft.branch, next)}
            errors={errors}
            path={below(branch.name || field.name)}
          />
        )}
      </div>
    );
  }
  if (field.kind === "list" || field.kind === "map") return <Items {...{ field, draft, onChange, errors, path }} />;
  return (
    <div class="label">
      <label for={id}>
        {field.name || field.kind}
        {field.documentation !== null && <span class="muted small"> {field.documentation}</span>}
      </label>
      {field.kind === "boolean" || field.kind === "choice" ? (
        <select
          id={id}
          class="field"
          value={draft.text}
          onChange={(event) => onChange({ ...draft, text: event.currentTarget.value })}
        >
          {canBeLeftOut(field) && <option value="">{leftOut}</option>}
          {(field.kind === "boolean" ? ["false", "true"] : (field.options ?? [])).map((option) => (
            <option key={option}>{option}</option>
          ))}
        </select>
      ) : (
        <input
          id={id}
          class="field data"
          autocomplete="off"
          inputMode={field.kind === "whole" ? "numeric" : undefined}
          value={draft.text}
          aria-invalid={error !== undefined && draft.text !== ""}
          aria-describedby={describedBy}
          onInput={(event) => onChange({ ...draft, text: event.currentTarget.value })}
        />
      )}
      {error !== undefined && (
        <span id={`${id}-error`} class={draft.text === "" ? "small muted" : "small bad"}>
          {field.name || "This"} {error.message}
        </span>
      )}
    </div>
  );
}

function Items({ field, draft, onChange, errors, path }: FieldProps) {
  const item = field.fields?.[0];
  if (item === undefined) return null;
  const without = <T,>(list: readonly T[], index: number): T[] => list.filter((_, at) => at !== index);
  return (
    <fieldset class="fields">
      <legend>{field.name}</legend>
      {draft.parts.map((part, index) => (
        <div key={index} class="item">
          {field.kind === "map" && (
            <input
              class="field data"
              aria-label={`Name of item ${index + 1} of ${field.name}`}
              placeholder="name"
              value={draft.names[index] ?? ""}
              onInput={(event) => {
                const names = [...draft.names];
                names[index] = event.currentTarget.value;
                onChange({ ...draft, names });
              }}
            />
          )}
          <SchemaField
            field={item}
            draft={part}
            onChange={(next) => {
              const parts = [...draft.parts];
              parts[index] = next;
              onChange({ ...draft, parts });
            }}
            errors={errors}
            path={`${path === "" ? "" : `${path}.`}${field.kind === "map" ? (draft.names[index] ?? "") : index}`}
          />
          <button
            type="button"
            class="button quiet small"
            onClick={() =>
              onChange({ ...draft, parts: without(draft.parts, index), names: without(draft.names, index) })
            }
          >
            Remove
          </button>
        </div>
      ))}
      <button
        type="button"
        class="button small"
        onClick={() => onChange({ ...draft, parts: [...draft.parts, initialDraft(item)], names: [...draft.names, ""] })}
      >
        Add to {field.name}
      </button>
    </fieldset>
  );
}
