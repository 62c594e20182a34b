/** The fields of a struct, by name. */
export type Fields = Record<string, unknown>;
