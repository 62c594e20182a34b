// The connector `datagen`: a source that makes up rows at a given rate. A column has random values or ascending numbers.

import { sleep } from "@blumfeld/core/base";
import { dayMs } from "@blumfeld/core/java";
import { spendOnValue, spendSteps } from "../operators/base/work-meter.ts";
import { rowKinds } from "../operators/index.ts";
import type { SqlType } from "../types/type.ts";
import type { Row, Value, Whole } from "../values/value.ts";
import {
  type ConnectedTable,
  type Connector,
  type ConnectorHost,
  insertsOnly,
  type Source,
  stepRowsMax,
} from "./connector.ts";
import { TableOptions } from "./table-options.ts";

/** Makes the value of one column. `row` is the number of the row, from 0. */
type Generate = (row: number, host: ConnectorHost) => Value;

interface Generator {
  readonly generate: Generate;
  /** How many rows the column has values for: as many as there are numbers from `start` to `end` for a sequence, and infinitely many for random values. */
  readonly rowsMax: number;
}

interface DataGen {
  readonly rowsPerSecond: number;
  readonly rowsMax: number;
  readonly generators: readonly Generator[];
}

const wholeRanges: Readonly<Partial<Record<SqlType["kind"], readonly [bigint, bigint]>>> = {
  TINYINT: [-128n, 127n],
  SMALLINT: [-32_768n, 32_767n],
  INT: [-2_147_483_648n, 2_147_483_647n],
  BIGINT: [-(2n ** 63n), 2n ** 63n - 1n],
};

const whole = (value: bigint): Whole => {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
};

function randomBelow(bound: bigint, host: ConnectorHost): bigint {
  let random = 0n;
  for (let left = bound; left > 0n; left >>= 32n)
    random = (random << 32n) | BigInt(Math.floor(host.random() * 2 ** 32));
  return random % bound;
}

const hexDigits = "0123456789abcdef";

const elementBytes = 16;

function randomText(length: number, host: ConnectorHost): string {
  // A string that grows by `+=` is a chain of pieces in V8, and takes 32 bytes for each character.
  const bytes = Buffer.allocUnsafe(length);
  for (let at = 0; at < length; at++) bytes[at] = hexDigits.charCodeAt(Math.floor(host.random() * 16));
  return bytes.toString("latin1");
}

class Columns {
  readonly #options: TableOptions;

  constructor(options: TableOptions) {
    this.#options = options;
  }

  generator(name: string, type: SqlType): Generator {
    const prefix = `fields.${name}`;
    const kind = this.#options.choice(`${prefix}.kind`, ["random", "sequence"], "random");
    if (kind === "sequence") return this.#sequence(prefix, type);
    const generate = this.#random(prefix, type);
    const nullRate = Number(this.#options.text(`${prefix}.null-rate`) ?? 0);
    if (!(nullRate >= 0 && nullRate <= 1)) this.#options.problem(`'${prefix}.null-rate' is not a number from 0 to 1`);
    if (nullRate === 0) return { generate, rowsMax: Number.POSITIVE_INFINITY };
    return {
      generate: (row, host) => (host.random() < nullRate ? null : generate(row, host)),
      rowsMax: Number.POSITIVE_INFINITY,
    };
  }

  #sequence(prefix: string, type: SqlType): Generator {
    const start = this.#whole(`${prefix}.start`, null) ?? 0n;
    const end = this.#whole(`${prefix}.end`, null) ?? 0n;
    for (const name of ["start", "end"]) this.#options.required(`${prefix}.${name}`);
    const isText = type.kind === "VARCHAR" || type.kind === "CHAR";
    const scale = type.kind === "DECIMAL" ? 10n ** BigInt(type.scale) : 1n;
    if (!isText && wholeRanges[type.kind] === undefined && !["DECIMAL", "FLOAT", "DOUBLE"].includes(type.kind))
      this.#options.problem(`'${prefix}.kind' = 'sequence' needs a column of numbers or strings`);
    return {
      generate: (row) => {
        const value = start + BigInt(row);
        return isText ? `${value}` : whole(value * scale);
      },
      rowsMax: Number(end - start + 1n),
    };
  }

  #random(prefix: string, type: SqlType): Generate {
    const range = wholeRanges[type.kind];
    if (range !== undefined) {
      const least = this.#whole(`${prefix}.min`, range[0])!;
      const most = this.#whole(`${prefix}.max`, range[1])!;
      if (most < least) this.#options.problem(`'${prefix}.max' is below '${prefix}.min'`);
      return (_row, host) => whole(least + randomBelow(most - least + 1n, host));
    }
    switch (type.kind) {
      case "BOOLEAN":
        return (_row, host) => host.random() < 0.5;
      case "FLOAT":
      case "DOUBLE": {
        const least = this.#float(`${prefix}.min`, type.kind === "FLOAT" ? -3.4e38 : -Number.MAX_VALUE / 2);
        const most = this.#float(`${prefix}.max`, type.kind === "FLOAT" ? 3.4e38 : Number.MAX_VALUE / 2);
        const round = type.kind === "FLOAT" ? Math.fround : (value: number) => value;
        return (_row, host) => round(least + host.random() * (most - least));
      }
      case "DECIMAL": {
        const most = 10n ** BigInt(type.precision) - 1n;
        const scale = 10 ** type.scale;
        const least = this.#float(`${prefix}.min`, Number.NEGATIVE_INFINITY);
        const upper = this.#float(`${prefix}.max`, Number.POSITIVE_INFINITY);
        const from = Number.isFinite(least) ? BigInt(Math.ceil(least * scale)) : -most;
        const to = Number.isFinite(upper) ? BigInt(Math.floor(upper * scale)) : most;
        return (_row, host) => whole(from + randomBelow(to - from + 1n, host));
      }
      case "CHAR":
      case "VARCHAR": {
        const otherwise = type.kind === "CHAR" ? type.length : Math.min(100, type.length);
        const length = this.#options.number(`${prefix}.length`, otherwise, 0, type.length)!;
        const lengthOf = this.#lengthOf(prefix, length);
        return (_row, host) => randomText(lengthOf(host), host);
      }
      case "BINARY":
      case "VARBINARY": {
        const length = this.#options.number(`${prefix}.length`, Math.min(100, type.length), 0, type.length)!;
        const lengthOf = this.#lengthOf(prefix, length);
        return (_row, host) => Uint8Array.from({ length: lengthOf(host) }, () => Math.floor(host.random() * 256));
      }
      case "DATE":
        return (_row, host) => Math.floor(host.now() / dayMs);
      case "TIME":
        return (_row, host) => host.now() % dayMs;
      case "TIMESTAMP":
      case "TIMESTAMP_LTZ": {
        const pastMs = this.#options.duration(`${prefix}.max-past`, 0);
        const factor = type.precision <= 3 ? 1 : type.precision <= 6 ? 1000 : 1_000_000;
        return (_row, host) => whole(BigInt(Math.floor(host.now() - host.random() * pastMs)) * BigInt(factor));
      }
      case "ARRAY":
      case "MULTISET":
      case "MAP":
      case "ROW":
        return this.#composed(prefix, type);
    }
    this.#options.problem(`the column of ${prefix} has the type ${type.kind}, which datagen cannot make`);
    return () => null;
  }

  /**
   * Makes the function that returns the length of the next random text or byte string: always `length`, or with the option `var-len` any length from 1 to
   * `length`.
   */
  #lengthOf(prefix: string, length: number): (host: ConnectorHost) => number {
    const isVarying = this.#options.boolean(`${prefix}.var-len`, false) && length > 0;
    return (host) => {
      const chosen = isVarying ? 1 + Math.floor(host.random() * length) : length;
      spendOnValue(chosen);
      return chosen;
    };
  }

  #composed(prefix: string, type: SqlType & { kind: "ARRAY" | "MULTISET" | "MAP" | "ROW" }): Generate {
    if (type.kind === "ROW") {
      const fields = type.fields.map((field) => this.#random(`${prefix}.${field.name}`, field.type));
      return (row, host) => fields.map((generate) => generate(row, host));
    }
    const length = this.#options.number(`${prefix}.length`, 3, 0, 10_000)!;
    const numbers = Array.from({ length }, (_, at) => at);
    const many =
      (generate: Generate): Generate =>
      (row, host) => {
        spendOnValue(length * elementBytes);
        spendSteps(length);
        return numbers.map(() => generate(row, host));
      };
    if (type.kind === "ARRAY") return many(this.#random(`${prefix}.element`, type.element));
    const key = this.#random(`${prefix}.key`, type.kind === "MAP" ? type.key : type.element);
    const value = type.kind === "MAP" ? this.#random(`${prefix}.value`, type.value) : () => 1;
    const keys = many(key);
    const values = many(value);
    return (row, host) => ({ keys: keys(row, host), values: values(row, host) }) as Value;
  }

  #whole(name: string, otherwise: bigint | null): bigint | null {
    const value = this.#options.text(name);
    if (value === null) return otherwise;
    if (/^\s*-?\d+\s*$/.test(value)) return BigInt(value.trim());
    this.#options.problem(`'${name}' = '${value}' is not an integer`);
    return otherwise;
  }

  #float(name: string, otherwise: number): number {
    const value = this.#options.text(name);
    if (value === null) return otherwise;
    const number = Number(value);
    if (value.trim() !== "" && Number.isFinite(number)) return number;
    this.#options.problem(`'${name}' = '${value}' is not a number`);
    return otherwise;
  }
}

function dataGenOf({ columns, table }: ConnectedTable): DataGen {
  const options = new TableOptions("datagen", table.options);
  const rowsPerSecond = options.number("rows-per-second", 10_000, 1)!;
  const rows = options.number("number-of-rows", null, 0) ?? Number.POSITIVE_INFINITY;
  const reader = new Columns(options);
  const generators = columns.map(({ name, type }) => reader.generator(name, type));
  options.withoutEffect({ "scan.parallelism": "one subtask makes all rows" });
  options.finish();
  return { rowsPerSecond, rowsMax: Math.min(rows, ...generators.map(({ rowsMax }) => rowsMax)), generators };
}

/** The rows of each second are delivered in this many portions, so that they come at an even rate. */
const ticksPerSecond = 20;

/** A source of made-up rows at a given rate. `makeRow` gets the number of the row, from 0. */
export function pacedSource(
  { rowsMax, rowsPerSecond }: Omit<DataGen, "generators">,
  makeRow: (row: number) => Row,
  host: ConnectorHost,
): Source {
  return {
    async run(output, signal) {
      const start = output.open("rows") ?? 0;
      const startedMs = host.now();
      for (let row = start; row < rowsMax && !signal.aborted;) {
        const due = Math.min(
          rowsMax,
          start + Math.ceil(((host.now() - startedMs) / 1000 + 1 / ticksPerSecond) * rowsPerSecond),
        );
        const until = Math.min(due, row + stepRowsMax);
        const from = row;
        await output.deliver("rows", until, (input) => {
          for (let number = from; number < until; number++) {
            const made = makeRow(number);
            spendSteps(made.length);
            input.onRow(rowKinds.insert, made);
          }
        });
        row = until;
        // A row does not exist before it is generated, so none can be missing.
        output.report?.({ canProve: true, mark: { timeMs: host.now() } });
        if (row >= due && row < rowsMax) await sleep(host.timers, 1000 / ticksPerSecond);
      }
    },
  };
}

export const datagen: Connector = {
  name: "datagen",
  abilities: (table) => insertsOnly(Number.isFinite(dataGenOf(table).rowsMax)),
  source(table, columns, host) {
    const dataGen = dataGenOf(table);
    const made = columns.map((column) => dataGen.generators[column]!.generate);
    return pacedSource(dataGen, (row) => made.map((generate) => generate(row, host)), host);
  },
};
