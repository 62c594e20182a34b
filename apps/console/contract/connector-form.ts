// GET api/plugins, POST api/connector-form, POST api/connector-try: what the form for a connector needs.

export interface PluginRow {
  readonly class: string;
  readonly type: "source" | "sink";
  readonly version: string | null;
}

/**
 * The body of `POST api/connector-form`, which checks a configuration and returns the fields of its form. Nothing is created. The first request needs only
 * `connector.class`.
 */
export interface ConnectorDraft {
  readonly name: string;
  readonly config: Readonly<Record<string, string>>;
}

export interface ConnectorForm {
  readonly groups: readonly { readonly name: string; readonly fields: readonly ConnectorField[] }[];
  readonly errorCount: number;
}

export interface ConnectorField {
  readonly name: string;
  readonly label: string;
  readonly type: string;
  readonly documentation: string;
  readonly isRequired: boolean;
  readonly isAdvanced: boolean;
  readonly isVisible: boolean;
  readonly initial: string | null;
  readonly value: string | null;
  readonly suggestions: readonly string[];
  readonly errors: readonly string[];
}

/** The answer of `POST api/connector-try`: what a connector with this configuration would write. Nothing is really written. */
export interface ConnectorTry {
  readonly records: readonly {
    readonly topic: string;
    readonly key: string;
    readonly value: string;
    /** What each of the connector's transforms has done to the record. */
    readonly steps: readonly {
      readonly name: string;
      readonly outcome: "changed" | "unchanged" | "dropped" | "failed";
      readonly text: string;
    }[];
  }[];
}
