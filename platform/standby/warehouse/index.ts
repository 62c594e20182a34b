// Carries the files of lake tables in a local folder into backups and to standbys. Those in a bucket stay there.
export { catalogTopic } from "./local-tables.ts";
export { allowLakeTakeOver } from "./topic-target.ts";
export { checkWarehouse, loadWarehouse, type SavedWarehouse, WarehouseBackup } from "./warehouse-backup.ts";
export { WarehouseCopy } from "./warehouse-copy.ts";
