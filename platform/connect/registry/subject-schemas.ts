// Asks the registry for the schema with which a converter writes to a subject: one of the converter's own forms, or
// the one that the settings name.
import { type RegisteredSchema, RegistryCallError, type RegistryClient } from "@blumfeld/registry/client";
import type { SchemaFormat } from "@blumfeld/schemas";
import type { SchemaForm } from "./format-mapping.ts";
import type { FixedSchema, RegistryConverterSettings } from "./settings.ts";

export interface RegisteredForm {
  readonly form: SchemaForm;
  readonly registered: RegisteredSchema;
}

/** The statuses with which a registry refuses one schema, and may still accept or have another. */
const refusals = [403, 404, 409, 422];
const isRefusal = (error: unknown): boolean =>
  error instanceof RegistryCallError && !error.isForeign && refusals.includes(error.status);

/**
 * Registers or looks up the first form that the subject accepts. A subject that has a form with the older layout keeps
 * that layout, because its readers expect it. Rejects with the refusal of the best form.
 */
export async function registeredForm(
  client: RegistryClient,
  settings: RegistryConverterSettings,
  { subject, type }: { readonly subject: string; readonly type: SchemaFormat["type"] },
  forms: readonly SchemaForm[],
): Promise<RegisteredForm> {
  const options = { normalize: settings.get("normalize.schemas") };
  const firstOf = async (tried: readonly SchemaForm[], call: "register" | "lookUp") => {
    const errors: unknown[] = [];
    for (const form of tried) {
      try {
        return { form, registered: await client[call](subject, { type, text: form.text, references: [] }, options) };
      } catch (error) {
        if (!isRefusal(error)) throw error;
        errors.push(error);
      }
    }
    return { error: errors[0] };
  };
  const isRegistering = settings.get("auto.register.schemas");
  const older = forms.filter(({ isOlder }) => isOlder);
  const keepsOlder = isRegistering && (await firstOf(older, "lookUp")).form !== undefined;
  const found = await firstOf(keepsOlder ? older : forms, isRegistering ? "register" : "lookUp");
  if (found.form === undefined) throw found.error;
  return found;
}

export async function fixedSchema(
  client: RegistryClient,
  subject: string,
  { which }: FixedSchema,
): Promise<RegisteredSchema> {
  if (which === "latest") return await client.version(subject, "latest");
  if (typeof which === "number") return { ...(await client.schema(which, subject)), id: which };
  return await client.versionWith(subject, which);
}
