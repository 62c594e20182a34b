// A table of settings that says where each value comes from. A click on a setting opens the dialog that changes it or sets it back.
import { useState } from "preact/hooks";
import type { Change, Permission, Setting, SettingSource, SettingsOwner } from "../../contract/index.ts";
import { openDialog } from "../lib/dialogs.ts";
import { many } from "../lib/numbers.ts";
import { duration } from "../lib/time.ts";
import { ChangeSheet } from "./change-sheet.tsx";
import { type Column, Table } from "./table.tsx";

interface Owner {
  readonly type: SettingsOwner;
  readonly name: string;
}

interface SettingsTableProps {
  owner: Owner;
  settings: readonly Setting[];
  canChange: Permission;
  onChanged: () => void;
}

const sourceNames: Record<SettingSource, string> = {
  own: "its own",
  broker: "set on the broker",
  allBrokers: "set for all brokers",
  file: "the broker's file",
  default: "Kafka's default",
  unknown: "not told",
};

/** Writes a value in milliseconds or bytes in a form that is easier to read, to stand beside the value itself. Empty for other values. */
export function readable(setting: Pick<Setting, "name" | "value">): string {
  const value = Number(setting.value);
  if (setting.value === null || setting.value === "" || !Number.isSafeInteger(value)) return "";
  if (value === -1 && /retention/.test(setting.name)) return "without a limit";
  if (/\.ms$/.test(setting.name) && value >= 1000) return value > 1e14 ? "forever" : duration(value);
  if (/bytes$/.test(setting.name) && value >= 1024 && value < 1e15) {
    const power = Math.min(4, Math.floor(Math.log2(value) / 10));
    const size = value / 2 ** (10 * power);
    return `${Number.isInteger(size) ? size : size.toFixed(1)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
  }
  return "";
}

export function SettingsTable({ owner, settings, canChange, onChanged }: SettingsTableProps) {
  const [filter, setFilter] = useState("");
  const isOwn = ({ source }: Setting): boolean =>
    source === "own" || (owner.type === "broker" && (source === "broker" || source === "allBrokers"));
  const rows = settings
    .filter((setting) => setting.name.includes(filter.trim().toLowerCase()))
    .sort((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || (a.name < b.name ? -1 : 1));
  const edit = (setting: Setting): void =>
    openDialog((close) => <EditSetting owner={owner} setting={setting} onClose={close} onDone={onChanged} />);

  const columns: Column<Setting>[] = [
    {
      id: "name",
      title: "Setting",
      width: "40%",
      cell: (setting) => (
        <button
          type="button"
          class={`link opener data${isOwn(setting) ? " strong" : ""}`}
          aria-disabled={setting.isReadOnly || canChange.isAllowed === false}
          title={setting.documentation ?? undefined}
          onClick={() => edit(setting)}
        >
          {setting.name}
        </button>
      ),
    },
    {
      id: "value",
      title: "Value",
      cell: (setting) => (
        <>
          <span class="data">
            {setting.isSecret ? (
              "••••••"
            ) : setting.value === "" || setting.value === null ? (
              <i class="muted">empty</i>
            ) : (
              setting.value
            )}
          </span>{" "}
          <span class="muted">{readable(setting)}</span>
        </>
      ),
    },
    {
      id: "source",
      title: "Comes from",
      width: "18%",
      priority: 2,
      cell: (setting) => <span class={isOwn(setting) ? "" : "muted"}>{sourceNames[setting.source]}</span>,
    },
    {
      id: "inherited",
      title: "Without its own",
      width: "18%",
      priority: 3,
      cell: (setting) =>
        isOwn(setting) && setting.inherited !== null && <span class="data muted">{setting.inherited || "empty"}</span>,
    },
  ];
  return (
    <div class="stack tight">
      <input
        type="search"
        class="field filter"
        data-filter
        aria-label="Filter settings"
        placeholder={`Filter ${many(settings.length, "setting")}`}
        value={filter}
        onInput={(event) => setFilter(event.currentTarget.value)}
      />
      <Table caption="Settings" columns={columns} rows={rows} keyOf={(setting) => setting.name} />
    </div>
  );
}

interface EditSettingProps {
  owner: Owner;
  setting: Setting;
  onClose: () => void;
  onDone: () => void;
}

function EditSetting({ owner, setting, onClose, onDone }: EditSettingProps) {
  const [value, setValue] = useState(setting.value ?? "");
  const [isReset, setReset] = useState(false);
  const isOwn = setting.source === "own" || setting.source === "broker" || setting.source === "allBrokers";
  const isSame = !isReset && value === (setting.value ?? "");
  const change: Change | null = isSame
    ? null
    : { kind: "settings", type: owner.type, names: [owner.name], values: { [setting.name]: isReset ? null : value } };
  return (
    <ChangeSheet
      title={setting.name}
      change={setting.isReadOnly ? null : change}
      verb={isReset ? "Set back" : "Change"}
      onClose={onClose}
      onDone={onDone}
      missing={
        setting.isReadOnly ? "This setting can only be changed in the broker's file, followed by a restart." : undefined
      }
    >
      {setting.documentation !== null && <p class="muted">{setting.documentation}</p>}
      <label class="label">
        <span>Value</span>
        <input
          class="field data"
          autofocus
          autocomplete="off"
          spellcheck={false}
          disabled={isReset || setting.isReadOnly}
          value={value}
          onInput={(event) => setValue(event.currentTarget.value)}
        />
        <span class="small muted">{readable({ name: setting.name, value })}</span>
      </label>
      {isOwn && (
        <label class="check">
          <input type="checkbox" checked={isReset} onChange={(event) => setReset(event.currentTarget.checked)} />
          Set back{setting.inherited !== null && ` to ${setting.inherited || "empty"}`}
        </label>
      )}
      {setting.places.length > 0 && (
        <dl class="pairs small">
          {setting.places.map((place) => (
            <>
              <dt key={`${place.source}-name`}>{sourceNames[place.source]}</dt>
              <dd key={`${place.source}-value`} class="data">
                {place.value ?? "empty"}
              </dd>
            </>
          ))}
        </dl>
      )}
    </ChangeSheet>
  );
}
