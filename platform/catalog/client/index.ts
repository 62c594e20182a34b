// A client for any catalog with Iceberg's REST API.
export { type CatalogTable, loadBounds, RestCatalog } from "./rest-catalog.ts";
