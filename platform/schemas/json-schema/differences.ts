// The differences between two schemas that a registry reports, under Confluent's names. For each difference, this file says whether data that were written with
// the old schema stay readable, and what users can do about it.

interface DifferenceRule {
  /**
   * Whether the schemas stay compatible in spite of this difference. "lenient": only with the policy LENIENT, which assumes that writers do not write
   * properties that their schema does not name.
   */
  readonly isAllowed: boolean | "lenient";
  readonly description: string;
  readonly remedy: string;
}

const allowed = (description: string): DifferenceRule => ({ isAllowed: true, description, remedy: "" });
const refused = (description: string, remedy: string): DifferenceRule => ({ isAllowed: false, description, remedy });
const lenient = (description: string, remedy: string): DifferenceRule => ({
  isAllowed: "lenient",
  description,
  remedy,
});

const keepOld = "keep what the old schema says here";

/**
 * The rules for a bound such as `maximum`, which may be added, removed, raised or lowered. The difference is refused if the new schema allows less than the old
 * one.
 */
function bound<Name extends string>(name: Name, keyword: string, isUpper: boolean) {
  const raised = isUpper
    ? allowed(`${keyword} is higher`)
    : refused(`${keyword} is higher`, `lower ${keyword} to the old value or remove it`);
  const lowered = isUpper
    ? refused(`${keyword} is lower`, `raise ${keyword} to the old value or remove it`)
    : allowed(`${keyword} is lower`);
  return {
    [`${name}_ADDED`]: refused(`${keyword} is new: what was written may be beyond it`, `remove ${keyword}`),
    [`${name}_REMOVED`]: allowed(`${keyword} is gone`),
    [`${name}_INCREASED`]: raised,
    [`${name}_DECREASED`]: lowered,
  } as Record<`${Name}_${"ADDED" | "REMOVED" | "INCREASED" | "DECREASED"}`, DifferenceRule>;
}

const closeRemedy =
  "let the property take anything (an empty schema), or close the old schema first (additionalProperties: false)";

const differenceRules = {
  ID_CHANGED: allowed("the id is another"),
  TITLE_CHANGED: allowed("the title is another"),
  DESCRIPTION_CHANGED: allowed("the description is another"),
  DEFAULT_CHANGED: allowed("the default is another"),

  SCHEMA_ADDED: refused("there is a schema where the old one has none", "remove it, or let it take anything"),
  SCHEMA_REMOVED: allowed("the schema here is gone"),
  TYPE_EXTENDED: allowed("the type takes more"),
  TYPE_NARROWED: refused("the type is integer, where any number was written", 'keep the type "number"'),
  TYPE_CHANGED: refused(
    "the type is another, or takes less",
    "keep the type; or take both, with a list of types or with anyOf",
  ),

  ...bound("MAX_LENGTH", "maxLength", true),
  ...bound("MIN_LENGTH", "minLength", false),
  ...bound("MAXIMUM", "maximum", true),
  ...bound("MINIMUM", "minimum", false),
  ...bound("EXCLUSIVE_MAXIMUM", "exclusiveMaximum", true),
  ...bound("EXCLUSIVE_MINIMUM", "exclusiveMinimum", false),
  ...bound("MAX_PROPERTIES", "maxProperties", true),
  ...bound("MIN_PROPERTIES", "minProperties", false),
  ...bound("MAX_ITEMS", "maxItems", true),
  ...bound("MIN_ITEMS", "minItems", false),
  ...bound("MAX_CONTAINS", "maxContains", true),
  ...bound("MIN_CONTAINS", "minContains", false),
  PATTERN_ADDED: refused("a pattern is new: what was written may not match it", "remove the pattern"),
  PATTERN_REMOVED: allowed("the pattern is gone"),
  PATTERN_CHANGED: refused("the pattern is another", "keep the old pattern or remove it"),
  MULTIPLE_OF_ADDED: refused("multipleOf is new", "remove multipleOf"),
  MULTIPLE_OF_REMOVED: allowed("multipleOf is gone"),
  MULTIPLE_OF_EXPANDED: refused(
    "multipleOf is a multiple of the old one",
    "take the old multipleOf or a divisor of it",
  ),
  MULTIPLE_OF_REDUCED: allowed("multipleOf divides the old one"),
  MULTIPLE_OF_CHANGED: refused("multipleOf does not divide the old one", "take the old multipleOf or a divisor of it"),
  UNIQUE_ITEMS_ADDED: refused("items must be unique now", "remove uniqueItems"),
  UNIQUE_ITEMS_REMOVED: allowed("items need not be unique any more"),

  REQUIRED_ATTRIBUTE_ADDED: refused(
    "the property is required, but could be omitted",
    "give the property a default, or do not require it",
  ),
  REQUIRED_ATTRIBUTE_WITH_DEFAULT_ADDED: allowed("the property is required, and has a default"),
  REQUIRED_ATTRIBUTE_REMOVED: allowed("the property is no longer required"),

  DEPENDENCY_ARRAY_ADDED: refused("the property requires others now", "remove the dependency"),
  DEPENDENCY_ARRAY_REMOVED: allowed("the property no longer requires others"),
  DEPENDENCY_ARRAY_EXTENDED: refused("the property requires more others", "require only what the old schema does"),
  DEPENDENCY_ARRAY_NARROWED: allowed("the property requires fewer others"),
  DEPENDENCY_ARRAY_CHANGED: refused("the property requires different others", "require only what the old schema does"),
  DEPENDENCY_SCHEMA_ADDED: refused("the property demands a schema of the object now", "remove the dependency"),
  DEPENDENCY_SCHEMA_REMOVED: allowed("the property no longer demands a schema of the object"),

  ADDITIONAL_PROPERTIES_ADDED: allowed("additional properties are allowed now"),
  ADDITIONAL_PROPERTIES_REMOVED: lenient(
    "additional properties are refused, but may have been written",
    "remove additionalProperties: false",
  ),
  ADDITIONAL_PROPERTIES_EXTENDED: allowed("additional properties may be anything now"),
  ADDITIONAL_PROPERTIES_NARROWED: lenient(
    "additional properties have a schema, where anything may have been written",
    "remove the schema in additionalProperties",
  ),
  UNEVALUATED_PROPERTIES_ADDED: allowed("unevaluated properties are allowed now"),
  UNEVALUATED_PROPERTIES_REMOVED: lenient(
    "unevaluated properties are refused, but may have been written",
    "remove unevaluatedProperties: false",
  ),
  UNEVALUATED_PROPERTIES_EXTENDED: allowed("unevaluated properties may be anything now"),
  UNEVALUATED_PROPERTIES_NARROWED: lenient(
    "unevaluated properties have a schema, where anything may have been written",
    "remove the schema in unevaluatedProperties",
  ),

  OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: lenient(
    "the property is new, but anything could already be written under its name",
    closeRemedy,
  ),
  REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: refused(
    "the property is new and required, but could be omitted, and anything written there",
    `do not require it, and ${closeRemedy}`,
  ),
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL: lenient(
    "the property is new, but anything could already be written under its name",
    closeRemedy,
  ),
  PROPERTY_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL: allowed("the property is new and takes anything"),
  OPTIONAL_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: allowed("the property is new and optional"),
  REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: refused(
    "the property is new and required, but was never written",
    "give the property a default, or do not require it",
  ),
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_UNOPEN_CONTENT_MODEL: allowed(
    "the property is new and required, and has a default",
  ),
  PROPERTY_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: allowed(
    "the property takes what could already be written there",
  ),
  PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: lenient(
    "the property refuses what could already be written there",
    "let the property take what the old additionalProperties or patternProperties take",
  ),
  PROPERTY_REMOVED_FROM_OPEN_CONTENT_MODEL: allowed("the property is gone, and still accepted as an additional one"),
  PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL: lenient(
    "the property is gone and refused, but may have been written",
    "keep the property, or remove additionalProperties: false",
  ),
  PROPERTY_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL: allowed("the property is gone, and was never allowed"),
  PROPERTY_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: allowed(
    "the property is gone, and still accepted as an additional one",
  ),
  PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: lenient(
    "the property is gone, and additionalProperties or patternProperties refuse what it took",
    "keep the property",
  ),

  ADDITIONAL_ITEMS_ADDED: allowed("additional items are allowed now"),
  ADDITIONAL_ITEMS_REMOVED: refused(
    "additional items are refused, but may have been written",
    "allow additional items",
  ),
  ADDITIONAL_ITEMS_EXTENDED: allowed("additional items may be anything now"),
  ADDITIONAL_ITEMS_NARROWED: refused(
    "additional items have a schema, where anything may have been written",
    "let additional items be anything",
  ),
  UNEVALUATED_ITEMS_ADDED: allowed("unevaluated items are allowed now"),
  UNEVALUATED_ITEMS_REMOVED: refused(
    "unevaluated items are refused, but may have been written",
    "remove unevaluatedItems: false",
  ),
  UNEVALUATED_ITEMS_EXTENDED: allowed("unevaluated items may be anything now"),
  UNEVALUATED_ITEMS_NARROWED: refused(
    "unevaluated items have a schema, where anything may have been written",
    "remove the schema in unevaluatedItems",
  ),
  ITEM_WITH_EMPTY_SCHEMA_ADDED_TO_OPEN_CONTENT_MODEL: allowed("the item is new and takes anything"),
  ITEM_ADDED_TO_OPEN_CONTENT_MODEL: refused(
    "the item is new, but anything could already be written there",
    "let the item take anything (an empty schema)",
  ),
  ITEM_ADDED_TO_CLOSED_CONTENT_MODEL: allowed("the item is new"),
  ITEM_ADDED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: allowed("the item takes what could already be written there"),
  ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: refused(
    "the item refuses what could already be written there",
    "let the item take what the old additional items take",
  ),
  ITEM_REMOVED_FROM_OPEN_CONTENT_MODEL: allowed("the item is gone, and still accepted as an additional one"),
  ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL: refused(
    "the item is gone and refused, but may have been written",
    "keep the item, or allow additional items",
  ),
  ITEM_WITH_FALSE_REMOVED_FROM_CLOSED_CONTENT_MODEL: allowed("the item is gone, and was never allowed"),
  ITEM_REMOVED_IS_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: allowed(
    "the item is gone, and still accepted as an additional one",
  ),
  ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL: refused(
    "the item is gone, and additional items refuse what it took",
    "keep the item",
  ),

  ENUM_ARRAY_EXTENDED: allowed("more values are allowed"),
  ENUM_ARRAY_NARROWED: refused("values are gone that may have been written", "keep the old values"),
  ENUM_ARRAY_CHANGED: refused("other values are allowed than were written", "keep the old values beside the new ones"),

  COMBINED_TYPE_EXTENDED: allowed("the schemas are combined in a way that takes more"),
  COMBINED_TYPE_CHANGED: refused("the schemas are combined in a way that may take less", `${keepOld}, or use anyOf`),
  COMBINED_TYPE_SUBSCHEMAS_CHANGED: refused(
    "not every schema that was combined here has one that takes its data",
    "keep the old schemas in the list, and add new ones beside them",
  ),
  PRODUCT_TYPE_EXTENDED: refused("data must fulfil more schemas", "remove the schemas that are new in allOf"),
  PRODUCT_TYPE_NARROWED: allowed("data must fulfil fewer schemas"),
  SUM_TYPE_EXTENDED: allowed("data may fulfil one of more schemas"),
  SUM_TYPE_NARROWED: refused("a schema is gone from oneOf or anyOf", "keep the old schemas in the list"),
  NOT_TYPE_EXTENDED: refused("the schema in not forbids more", "forbid only what the old schema does"),
  NOT_TYPE_NARROWED: allowed("the schema in not forbids less"),
} satisfies Record<string, DifferenceRule>;

export type DifferenceType = keyof typeof differenceRules;
/**
 * Advice for users whose old schema must be able to read what the new one writes. Only some differences have an entry here. For all others, the advice is to
 * keep what the old schema says.
 */
const writerRemedies: Partial<Record<DifferenceType, string>> = {
  ADDITIONAL_PROPERTIES_REMOVED: "refuse additional properties, as the old schema does",
  OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: "keep the property, or refuse additional properties",
  REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL: "keep the property, or refuse additional properties",
  REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL: "keep the property, and require it",
  REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL: "keep the property, and require it",
  REQUIRED_ATTRIBUTE_ADDED: "require the property, as the old schema does",
  PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL: "do not add the property: the old schema refuses it",
  PROPERTY_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL:
    "let the new property take no more than the old schema takes there",
  SUM_TYPE_NARROWED: "do not add schemas to oneOf or anyOf: the old schema does not know them",
  ENUM_ARRAY_NARROWED: "do not add values: the old schema does not know them",
};

/** Explains a difference to people: what is wrong at this place, and what would be compatible. `changed`: which of the two schemas is the new one. */
export function explain(
  type: DifferenceType,
  path: string,
  changed: "reader" | "writer",
): { readonly description: string; readonly remedy: string } {
  const { description, remedy } = differenceRules[type];
  if (changed === "reader") return { description: `At ${path}, ${description}.`, remedy };
  return {
    description: `At ${path}, the old schema may refuse what the new one writes: for data of the new schema, ${description}.`,
    remedy: writerRemedies[type] ?? "keep what the old schema says here",
  };
}

export type Policy = "STRICT" | "LENIENT";

export function isAllowed(type: DifferenceType, policy: Policy): boolean {
  const rule: DifferenceRule = differenceRules[type];
  return rule.isAllowed === true || (rule.isAllowed === "lenient" && policy === "LENIENT");
}
