// What backups and standbys need to carry a local warehouse to the catalog of another cluster.
export { CatalogState, dottedName, type TableEntry } from "../service/state.ts";
export { chunkedSource, chunksOf, type SizedFile } from "./chunks.ts";
export { Delivery, deliveryTopic } from "./delivery.ts";
