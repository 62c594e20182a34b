// Reads the options of a table's format, such as `json.ignore-parse-errors`.
import { TableOptions } from "../../connectors/table-options.ts";

export class FormatOptions extends TableOptions {
  constructor(format: string, options: ReadonlyMap<string, string>) {
    super(format, options, "format");
  }

  /** Reads an option that is an integer. Null: the option is not set. */
  integer(name: string): number | null {
    return this.number(name, null, 0, 999_999_999);
  }
}
