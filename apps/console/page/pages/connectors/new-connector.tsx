// A form that creates or changes a connector. Its fields are the settings that the connector declares. Each is checked as it is filled in, and a trial shows
// what the connector would write.
import type { TargetedInputEvent } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { ConnectorField, ConnectorForm, ConnectorTry, Failure } from "../../../contract/index.ts";
import { useAnswer } from "../../lib/answer.ts";
import { failureOf, isAborted, post } from "../../lib/api.ts";
import { go } from "../../lib/navigation.ts";
import { many } from "../../lib/numbers.ts";
import { ChangeSheet } from "../../parts/change-sheet.tsx";
import { Combobox } from "../../parts/combobox.tsx";
import { FailureNotice, Waiting } from "../../parts/notice.tsx";

interface NewConnectorProps {
  name?: string;
  config?: Readonly<Record<string, string>>;
  onClose: () => void;
  onDone?: () => void;
}

export function NewConnector({ name: known, config: first, onClose, onDone }: NewConnectorProps) {
  const { value: plugins } = useAnswer("api/plugins", {});
  const [name, setName] = useState(known ?? "");
  const [config, setConfig] = useState<Readonly<Record<string, string>>>(first ?? {});
  const kind = config["connector.class"] ?? "";
  const { form, failure } = useForm(name, config);
  const change = (field: string, value: string): void => {
    const next = { ...config };
    if (value === "") delete next[field];
    else next[field] = value;
    setConfig(next);
  };
  const isReady = name !== "" && kind !== "" && form !== null && form.errorCount === 0;
  return (
    <ChangeSheet
      title={known === undefined ? "New connector" : `Settings of ${known}`}
      change={isReady ? { kind: "connector.save", name, config: { ...config, name } } : null}
      verb={known === undefined ? "Create" : "Change"}
      onClose={onClose}
      onDone={() => (known === undefined ? go(["connector"], { name }) : onDone?.())}
      isWide
      missing={
        kind === ""
          ? "Choose what to connect."
          : name === ""
            ? "It needs a name."
            : form === null
              ? undefined
              : `${many(form.errorCount, "field")} to fill in or fix.`
      }
    >
      <div class="fields two">
        <label class="label">
          <span>Connector</span>
          <select
            class="field"
            value={kind}
            disabled={known !== undefined}
            onChange={(event) => setConfig({ "connector.class": event.currentTarget.value })}
          >
            <option value="">Choose …</option>
            {(plugins ?? []).map((plugin) => (
              <option key={plugin.class} value={plugin.class}>
                {plugin.class.split(".").at(-1)} ({plugin.type})
              </option>
            ))}
          </select>
        </label>
        <label class="label">
          <span>Name</span>
          <input
            class="field"
            autocomplete="off"
            disabled={known !== undefined}
            value={name}
            onInput={(event) => setName(event.currentTarget.value.trim())}
          />
        </label>
      </div>
      {failure !== null && <FailureNotice failure={failure} />}
      {kind !== "" && form === null && failure === null && <Waiting lines={4} />}
      {form !== null && <Fields form={form} config={config} onChange={change} />}
      {isReady && <Try name={name} config={config} />}
    </ChangeSheet>
  );
}

function useForm(
  name: string,
  config: Readonly<Record<string, string>>,
): { form: ConnectorForm | null; failure: Failure | null } {
  const [state, setState] = useState<{ form: ConnectorForm | null; failure: Failure | null }>({
    form: null,
    failure: null,
  });
  const key = JSON.stringify([name, config]);
  useEffect(() => {
    if (config["connector.class"] === undefined || config["connector.class"] === "") return;
    const ended = new AbortController();
    const timer = setTimeout(() => {
      post("api/connector-form", { name: name || "new", config }, ended.signal).then(
        (form) => setState({ form, failure: null }),
        (error: unknown) => !isAborted(error) && setState((old) => ({ ...old, failure: failureOf(error) })),
      );
    }, 250);
    return () => {
      clearTimeout(timer);
      ended.abort();
    };
  }, [key]);
  return state;
}

interface FieldsProps {
  form: ConnectorForm;
  config: Readonly<Record<string, string>>;
  onChange: (field: string, value: string) => void;
}

function Fields({ form, config, onChange }: FieldsProps) {
  const isMain = (field: ConnectorField): boolean =>
    !field.isAdvanced || field.isRequired || field.errors.length > 0 || config[field.name] !== undefined;
  const hidden = new Set(["connector.class", "name"]);
  return (
    <>
      {form.groups.map((group) => {
        const fields = group.fields.filter((field) => field.isVisible && !hidden.has(field.name));
        const main = fields.filter(isMain);
        const rest = fields.filter((field) => !isMain(field));
        if (fields.length === 0) return null;
        return (
          <fieldset key={group.name} class="fields">
            <legend>{group.name}</legend>
            {main.map((field) => (
              <Field key={field.name} field={field} value={config[field.name] ?? ""} onChange={onChange} />
            ))}
            {rest.length > 0 && (
              <details>
                <summary>{many(rest.length, "more setting")}, all at their defaults</summary>
                {rest.map((field) => (
                  <Field key={field.name} field={field} value="" onChange={onChange} />
                ))}
              </details>
            )}
          </fieldset>
        );
      })}
    </>
  );
}

function Field({
  field,
  value,
  onChange,
}: {
  field: ConnectorField;
  value: string;
  onChange: (field: string, value: string) => void;
}) {
  const id = `field-${field.name}`;
  const common = {
    id,
    class: "field",
    autocomplete: "off",
    placeholder: field.initial ?? "",
    value,
    "aria-invalid": field.errors.length > 0,
    "aria-describedby": `${id}-about`,
    onInput: (event: TargetedInputEvent<HTMLInputElement>) => onChange(field.name, event.currentTarget.value),
  };
  const label = `${field.label || field.name}${field.isRequired ? " *" : ""}`;
  return (
    <div class="label">
      {field.suggestions.length > 0 ? (
        <Combobox
          label={label}
          placeholder={field.initial ?? ""}
          value={value}
          suggestions={field.suggestions}
          isList={field.type === "LIST"}
          onChange={(text) => onChange(field.name, text)}
        />
      ) : (
        <>
          <label for={id}>
            {label} <span class="muted small data">{field.name}</span>
          </label>
          {field.type === "password" ? <input type="password" {...common} /> : <input {...common} />}
        </>
      )}
      <span id={`${id}-about`} class={`small ${field.errors.length > 0 ? "bad" : "muted"}`}>
        {field.errors.length > 0 ? field.errors.join(" ") : field.documentation}
      </span>
    </div>
  );
}

function Try({ name, config }: { name: string; config: Readonly<Record<string, string>> }) {
  const [result, setResult] = useState<ConnectorTry | null>(null);
  const [failure, setFailure] = useState<Failure | null>(null);
  const [isTrying, setTrying] = useState(false);
  const run = async (): Promise<void> => {
    setTrying(true);
    setFailure(null);
    try {
      setResult(await post("api/connector-try", { name, config }));
    } catch (error) {
      setFailure(failureOf(error));
    }
    setTrying(false);
  };
  return (
    <section class="stack tight">
      <div class="row">
        <button type="button" class="button" disabled={isTrying} onClick={() => void run()}>
          {isTrying ? "Trying …" : "Try"}
        </button>
        <span class="muted">Shows what it would write. Nothing is written.</span>
      </div>
      {failure !== null && <FailureNotice failure={failure} />}
      {result !== null && (
        <ul class="lines boxed">
          {result.records.map((record, index) => (
            <li key={index} class="data">
              <span>{record.topic}</span>
              <span class="cut">{record.key}</span>
              <span class="cut grow">{record.value}</span>
            </li>
          ))}
          {result.records.length === 0 && <li>It found nothing to write.</li>}
        </ul>
      )}
    </section>
  );
}
