// Who has which role, and the form that grants one.
import { useState } from "preact/hooks";
import type { AccessPage, RoleGrant } from "../../../contract/index.ts";
import { openDialog } from "../../lib/dialogs.ts";
import { Button } from "../../parts/button.tsx";
import { ChangeSheet } from "../../parts/change-sheet.tsx";

export function RolesCard({ access, reload }: { access: AccessPage; reload: () => void }) {
  const revoke = (grant: RoleGrant): void =>
    openDialog((close) => (
      <ChangeSheet
        title="Revoke this role"
        change={{ kind: "role.revoke", grant }}
        verb="Revoke"
        onClose={close}
        onDone={reload}
      />
    ));
  return (
    <section class="card">
      <header>
        <h2>Roles</h2>
        <span class="push">
          <Button
            look="small"
            permission={access.canChange}
            onClick={() => openDialog((close) => <GrantRole roles={access.roles} onClose={close} onDone={reload} />)}
          >
            Grant a role…
          </Button>
        </span>
      </header>
      <ul class="lines">
        {access.grants.map((grant) => (
          <li key={JSON.stringify(grant)}>
            <span class="cut grow">
              {grant.principal} is <strong>{grant.role}</strong> on {grant.scope === "*" ? "everything" : grant.scope}
              {grant.host !== "*" && ` from ${grant.host}`}
            </span>
            <Button
              look="quiet small"
              permission={access.canChange}
              onClick={() => revoke(grant)}
              aria-label={`Revoke ${grant.role} on ${grant.scope} from ${grant.principal}`}
            >
              Revoke
            </Button>
          </li>
        ))}
      </ul>
      {access.grants.length === 0 && <p class="muted">No role is granted.</p>}
    </section>
  );
}

function GrantRole({
  roles,
  onClose,
  onDone,
}: {
  roles: AccessPage["roles"];
  onClose: () => void;
  onDone: () => void;
}) {
  const [grant, setGrant] = useState<RoleGrant>({ role: roles[0]!.name, principal: "User:", scope: "", host: "*" });
  const change = (part: Partial<RoleGrant>): void => setGrant({ ...grant, ...part });
  const isReady = /^[^:]+:.+$/.test(grant.principal) && grant.scope !== "";
  return (
    <ChangeSheet
      title="Grant a role"
      change={isReady ? { kind: "role.grant", grant } : null}
      verb="Grant"
      onClose={onClose}
      onDone={onDone}
      missing="Say who, such as User:ann, and on which names."
    >
      <div class="fields two">
        <label class="label">
          <span>Who</span>
          <input
            class="field"
            autofocus
            value={grant.principal}
            onInput={(event) => change({ principal: event.currentTarget.value.trim() })}
          />
        </label>
        <label class="label">
          <span>gets the role</span>
          <select class="field" value={grant.role} onChange={(event) => change({ role: event.currentTarget.value })}>
            {roles.map(({ name }) => (
              <option key={name}>{name}</option>
            ))}
          </select>
        </label>
        <label class="label">
          <span>on</span>
          <input
            class="field"
            placeholder="orders, orders-*, or * for all"
            value={grant.scope}
            onInput={(event) => change({ scope: event.currentTarget.value.trim() })}
          />
        </label>
      </div>
      <p class="muted small">{roles.find(({ name }) => name === grant.role)?.rights.join(" · ")}</p>
    </ChangeSheet>
  );
}
