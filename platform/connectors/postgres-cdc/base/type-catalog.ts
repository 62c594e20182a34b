// PostgreSQL's data types, from the database's catalog. A type is looked up when a table with it is first used.
import type { Session } from "./database.ts";

export interface PgType {
  readonly oid: number;
  /** The type's name, such as `int4`. The type for arrays of it is `_int4`. */
  readonly name: string;
  /** b: base type, e: enumeration, d: domain, r: range, c: composite type. */
  readonly kind: string;
  /** The number (OID) of the type that an array's elements have; 0 if the type is no array. */
  readonly element: number;
  readonly delimiter: string;
  /** For a domain: the number (OID) of the type on which it is based. `baseModifier` is what the domain adds to it, such as a length. */
  readonly base: number;
  readonly baseModifier: number;
  /** Whether the type is a domain with NOT NULL. */
  readonly isRequired: boolean;
  /** The values of an enumeration. */
  readonly labels: readonly string[];
}

const query = `
SELECT json_build_object('oid', t.oid::int8, 'name', t.typname, 'kind', t.typtype, 'delimiter', t.typdelim,
  'element', CASE WHEN t.typcategory = 'A' AND t.typlen = -1 THEN t.typelem::int8 ELSE 0 END,
  'base', t.typbasetype::int8, 'baseModifier', t.typtypmod, 'isRequired', t.typnotnull,
  'labels', coalesce((SELECT json_agg(e.enumlabel ORDER BY e.enumsortorder) FROM pg_catalog.pg_enum e WHERE e.enumtypid = t.oid), '[]')) AS type
FROM pg_catalog.pg_type t`;

/** A type as the write-ahead log names it. */
export interface TypeName {
  readonly oid: number;
  readonly namespace: string;
  readonly name: string;
}

const textOid = 25;
const textArrayOid = 1009;

export class TypeCatalog {
  readonly #session: Session;
  readonly #types = new Map<number, PgType>();
  readonly #announced = new Map<number, TypeName>();

  constructor(session: Session) {
    this.#session = session;
  }

  /** Remembers the name that the log gives for a type, in case the type has been dropped since. */
  announce(type: TypeName): void {
    this.#announced.set(type.oid, type);
  }

  /**
   * Looks up these types. For an array, also looks up the type of its elements, and for a domain the type on which it is based. With `isFresh`, enumerations
   * are looked up again, because they may have new values.
   */
  async load(oids: Iterable<number>, { isFresh = false } = {}): Promise<void> {
    const isKnown = (oid: number): boolean => {
      const known = this.#types.get(oid);
      return known !== undefined && !(isFresh && known.kind === "e");
    };
    let wanted = [...new Set(oids)].filter((oid) => !isKnown(oid));
    while (wanted.length > 0) {
      const found = await this.#find("t.oid = ANY ($1::oid[])", `{${wanted.join(",")}}`);
      for (const type of found) this.#types.set(type.oid, type);
      for (const oid of wanted.filter((each) => !this.#types.has(each))) {
        const type = await this.#standIn(oid);
        this.#types.set(oid, type);
        found.push(type);
      }
      const parts = found.flatMap(({ base, element }) => [base, element]);
      wanted = [...new Set(parts)].filter((oid) => oid !== 0 && !this.#types.has(oid));
    }
  }

  /**
   * A type for the values of one that has been dropped: the base type of a domain, or the enumeration that has taken
   * its name. Otherwise the values stay the strings that the log has.
   */
  async #standIn(oid: number): Promise<PgType> {
    const { name = "", namespace = "" } = this.#announced.get(oid) ?? {};
    const [successor] = await this.#find(
      `t.typname = $1 AND t.typnamespace = (SELECT oid FROM pg_catalog.pg_namespace WHERE nspname = $2)
       AND NOT EXISTS (SELECT FROM pg_catalog.pg_type o WHERE o.oid IN (t.oid, t.typelem) AND o.typtype IN ('c', 'd'))`,
      name,
      namespace,
    );
    return successor ?? (await this.#find("t.oid = $1", String(name.startsWith("_") ? textArrayOid : textOid)))[0]!;
  }

  async #find(condition: string, ...values: readonly string[]): Promise<PgType[]> {
    const rows = await this.#session.query<{ type: string }>(`${query} WHERE ${condition}`, values);
    return rows.map(({ type }) => JSON.parse(type) as PgType);
  }

  /** Returns a type that `load` has looked up. */
  get(oid: number): PgType | undefined {
    return this.#types.get(oid);
  }
}
