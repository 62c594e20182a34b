// The fields of a connector's form: first what it needs, then all other settings, folded and searchable.
import type { ComponentChildren, TargetedInputEvent } from "preact";
import { useRef, useState } from "preact/hooks";
import type { ConnectorField, ConnectorForm, FailedTry } from "../../../contract/index.ts";
import { many } from "../../lib/numbers.ts";
import { Combobox } from "../../parts/combobox.tsx";
import { sentence } from "../../parts/words.tsx";

interface FieldsProps {
  form: ConnectorForm;
  config: Readonly<Record<string, string>>;
  /** Why the last trial has failed. */
  failure: FailedTry | null;
  onChange: (field: string, value: string) => void;
  /** What stands between the first fields and the folded ones. */
  children: ComponentChildren;
}

const askedAbove = new Set(["connector.class", "name"]);

export function ConnectorFields({ children, config, failure, form, onChange }: FieldsProps) {
  const [search, setSearch] = useState("");
  const isOffered = ({ isVisible, name }: ConnectorField): boolean => isVisible && !askedAbove.has(name);
  const all = form.groups.flatMap(({ fields }) => fields.filter(isOffered));
  // Fields only ever join the first ones, and none that is being edited: a field that moved would lose the focus.
  const edited = useRef(new Set<string>()).current;
  const first = useRef(new Set([...(form.leading ?? []), ...Object.keys(config)])).current;
  for (const { errors, name } of all)
    if ((errors.length > 0 || failure?.fields?.includes(name)) && !edited.has(name) && name !== "topics.regex")
      first.add(name);

  const shown = (field: ConnectorField) => {
    const value = config[field.name] ?? "";
    // That a field is required is no error before the user has come to it.
    const isUntouched = field.isRequired && value === "" && !edited.has(field.name);
    const errors = isUntouched ? [] : field.errors;
    const [blamed, ...alsoBlamed] = failure?.fields ?? [];
    const label = all.find(({ name }) => name === blamed)?.label;
    const ofTrial =
      field.name === blamed
        ? [sentence(failure!.message)]
        : alsoBlamed.includes(field.name)
          ? [`This may be the cause too; see ${label}.`]
          : [];
    const change = (text: string): void => {
      edited.add(field.name);
      onChange(field.name, text);
    };
    return <Field key={field.name} field={field} value={value} errors={[...errors, ...ofTrial]} onChange={change} />;
  };

  const words = search.toLowerCase().split(/\s+/).filter(Boolean);
  const isFound = ({ documentation, isIgnored, label, name }: ConnectorField): boolean =>
    words.length === 0
      ? isIgnored !== true || edited.has(name)
      : words.every((word) => `${name} ${label} ${documentation}`.toLowerCase().includes(word));
  const rest = all.filter(({ name }) => !first.has(name));
  const groups = form.groups
    .map(({ fields, name }) => ({ name, fields: fields.filter((field) => rest.includes(field) && isFound(field)) }))
    .filter(({ fields }) => fields.length > 0);
  const set = rest.filter(({ name }) => config[name] !== undefined);
  const wrong = set.filter(({ errors }) => errors.length > 0).map(({ name }) => name);
  return (
    <>
      <div class="fields two connector-fields">
        {[...first].flatMap((name) => all.filter((field) => field.name === name)).map(shown)}
      </div>
      {children}
      <details class="more-settings">
        <summary>
          {many(rest.filter(({ isIgnored }) => isIgnored !== true).length, "more setting")}
          {set.length > 0 && `, ${set.length} set`}
          {wrong.length > 0 && <span class="bad">; fix {wrong.join(", ")}</span>}
        </summary>
        <div class="stack">
          <input
            type="search"
            class="field"
            aria-label="Search the settings"
            placeholder="Search by name or description"
            value={search}
            onInput={(event) => setSearch(event.currentTarget.value)}
            onKeyDown={(event) => event.key === "Enter" && event.preventDefault()}
          />
          {groups.length === 0 && <p class="muted">No other setting has these words.</p>}
          {groups.map(({ fields, name }) => (
            <fieldset key={name} class="fields">
              <legend>{name}</legend>
              {fields.map(shown)}
            </fieldset>
          ))}
        </div>
      </details>
    </>
  );
}

interface FieldProps {
  field: ConnectorField;
  value: string;
  errors: readonly string[];
  onChange: (value: string) => void;
}

function Field({ errors, field, onChange, value }: FieldProps) {
  const id = `field-${field.name}`;
  const common = {
    id,
    class: "field",
    spellcheck: false,
    placeholder: field.initial ?? "",
    value,
    "aria-invalid": errors.length > 0,
    "aria-describedby": `${id}-about`,
    onInput: (event: TargetedInputEvent<HTMLInputElement>) => onChange(event.currentTarget.value),
  };
  const label = `${field.label || field.name}${field.isRequired ? " *" : ""}`;
  return (
    <div class="label">
      {field.suggestions.length > 0 && field.isSecret !== true ? (
        <Combobox
          label={label}
          placeholder={field.initial ?? ""}
          value={value}
          suggestions={field.suggestions}
          isList={field.type === "list"}
          onChange={onChange}
        />
      ) : (
        <>
          <label for={id}>
            {label} <span class="muted small data">{field.name}</span>
          </label>
          {field.isSecret === true ? (
            <input type="password" autocomplete="new-password" {...common} />
          ) : (
            <input autocomplete="off" {...common} />
          )}
        </>
      )}
      <span id={`${id}-about`} class={`small ${errors.length > 0 ? "bad" : "muted"}`}>
        {errors.length > 0 ? errors.join(" ") : field.documentation}
      </span>
    </div>
  );
}
