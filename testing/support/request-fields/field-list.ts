// The form of the files in lists/, which say what a service does with each route and field of its published API.
// Each file exports one `FieldList`. docs/reference/request-fields.md is generated from them, and check.ts tests them.

/** What a test sends to a route. */
export interface SampleRequest {
  /** Values for variables of the path, in place of the test's own. */
  readonly params?: Readonly<Record<string, string>>;
  readonly query?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
}

export interface Refusal extends SampleRequest {
  /** A sentence for the manual: which values are refused and why, or what to do instead. */
  readonly reason: string;
  /** What the error must contain. Default: the last part of the field's name, or the path of a refused route. */
  readonly says?: string;
}

/**
 * The fields of a request, by verdict. A query parameter is written `?name`, a header `Name:`, and a field of the body
 * `name`, `outer.inner` or `list[].name`. A field is refused if only its default value is accepted.
 */
export interface RouteFields {
  readonly works?: readonly string[];
  readonly refused?: Readonly<Record<string, Refusal>>;
  /** Each with a sentence that says why this is harmless. */
  readonly noEffect?: Readonly<Record<string, string>>;
}

/** Routes are written `POST /subjects/{subject}/versions`. */
export interface FieldList {
  readonly title: string;
  /** Sentences that name the published description, with its version, and what of it the list covers. */
  readonly source: string;
  readonly routes: Readonly<Record<string, RouteFields>>;
  /** Routes that respond with an error, whatever their fields are. */
  readonly refusedRoutes?: Readonly<Record<string, Refusal>>;
}
