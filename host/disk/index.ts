// Two implementations of the Disk interface (core/base/ports.ts): files of the operating system, and files in memory with the same behaviour.
export { awaitLock } from "./await-lock.ts";
export { fileChunks } from "./file-chunks.ts";
export { brokerDisk, descriptorCountMaxDefault, FileDisk, type FileDiskOptions } from "./file-disk.ts";
export { isLockSigned } from "./file-lock.ts";
export { MemoryDisk, type MemoryDiskOptions } from "./memory-disk.ts";
export { movedProjectProblem, recordedFolderVariable, recordFolderPath } from "./moved-project.ts";
export { makePrivateFolder, restrictAccessList, writePrivateFile } from "./private-files.ts";
export { realPath } from "./real-path.ts";
export { renameFile, renameFileAsync } from "./refused-rename.ts";
export { fileRulesIn, hasExactName } from "./spelling.ts";
export { syncDirectoryAsync } from "./sync-directory.ts";
