// CREATE, ALTER and DROP FUNCTION. Upper and lower case in a name mean the same function.
import { type CatalogFunction, type Catalogs, keyOf, lowered, pathText, runError } from "../catalog/catalogs.ts";
import { invalid } from "../catalog/check-table.ts";
import type { StatementOf } from "../syntax/statements.ts";
import { isModulePlace, loadFunction } from "./module-function.ts";
import { done, type StatementResult } from "./result.ts";

export function createFunction(catalogs: Catalogs, statement: StatementOf<"createFunction">): StatementResult {
  const { className, ifNotExists, isSystem, isTemporary, language, name, resources } = statement;
  if (language === "SQL")
    throw invalid(
      "Functions are written in JAVASCRIPT here, and in JAVA, SCALA or PYTHON on a Flink cluster.",
      name.at,
    );
  const made: CatalogFunction = {
    className,
    language:
      language === "JAVASCRIPT"
        ? loadedLanguage(catalogs, className)
        : (languageOf(catalogs, className) ?? language ?? "JAVA"),
    resources: resources.map(({ uri }) => uri),
  };
  const { functions, key } = placeOf(catalogs, statement, isTemporary, isSystem);
  if (functions.has(key)) {
    if (ifNotExists) return done;
    throw runError(`There is a function ${name.path.join(".")} already.`);
  }
  functions.set(key, made);
  return done;
}

export function alterFunction(catalogs: Catalogs, statement: StatementOf<"alterFunction">): StatementResult {
  const { className, ifExists, isSystem, isTemporary, name } = statement;
  if (isSystem) throw invalid("A temporary system function cannot be altered. Drop it, and create it again.", name.at);
  if (isTemporary) throw runError("A temporary function cannot be altered. Drop it, and create it again.");
  const { functions, key } = placeOf(catalogs, statement, false, false);
  const known = functions.get(key);
  if (known !== undefined)
    functions.set(key, { ...known, className, language: languageOf(catalogs, className) ?? "JAVA" });
  else if (!ifExists) throw runError(`There is no function ${pathText(catalogs.complete(name))}.`);
  return done;
}

export function dropFunction(catalogs: Catalogs, statement: StatementOf<"drop">): StatementResult {
  const { functions, key } = placeOf(catalogs, statement, statement.isTemporary, statement.isSystem);
  if (!functions.delete(key) && !statement.ifExists) {
    throw runError(
      `There is no ${statement.isTemporary ? "temporary " : ""}function ${statement.name.path.join(".")}.`,
    );
  }
  return done;
}

/**
 * Returns the language of a function; null for a Java class. If the function is in a file, loads it at once, so that CREATE FUNCTION reports a mistake in the
 * file.
 */
const languageOf = (catalogs: Catalogs, className: string): "TYPESCRIPT" | null =>
  isModulePlace(className) ? loadedLanguage(catalogs, className) : null;

function loadedLanguage({ modules }: Catalogs, place: string): "TYPESCRIPT" {
  loadFunction(place, modules);
  return "TYPESCRIPT";
}

function placeOf(
  catalogs: Catalogs,
  { name }: Pick<StatementOf<"drop">, "name">,
  isTemporary: boolean,
  isSystem: boolean,
) {
  if (isSystem) return { functions: catalogs.systemFunctions, key: name.path.join(".").toLowerCase() };
  const path = lowered(catalogs.complete(name));
  if (isTemporary) return { functions: catalogs.temporaryFunctions, key: keyOf(path) };
  return { functions: catalogs.database(path).functions, key: path[2] };
}
