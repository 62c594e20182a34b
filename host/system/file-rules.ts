// What Linux, macOS and Windows allow with files: names, renames, syncs and locks.

export interface FileRules {
  /** True of the system's usual disk. Any system can mount the other kind, so code that guards data asks the disk. */
  readonly ignoresCase: boolean;
  /** Whether `é` as one code point and as two are the same name on the usual disk. */
  readonly ignoresNormalization: boolean;
  /** Matches each character that no name may have. */
  readonly forbiddenCharacters: RegExp;
  /** Matches each character that makes a name mean a device or another file, at least to programs other than Node. */
  readonly misreadCharacters: RegExp;
  /** Whether an open file cannot be replaced, nor its folder renamed. If it is deleted, its name may stay in use. */
  readonly pinsOpenFiles: boolean;
  /** Whether a file can be synced only through a descriptor that may write. */
  readonly syncNeedsWriteAccess: boolean;
  /** The error codes which mean that directories cannot be synced here. */
  readonly noDirectorySyncCodes: readonly string[];
  /** Whether a mode such as 0600 keeps other users out. */
  readonly hasModes: boolean;
  /** Null if opening a file cannot lock it. */
  readonly openLock: OpenLock | null;
}

export interface OpenLock {
  readonly flags: number;
  /** The error code if somebody else has the lock. */
  readonly heldCode: string;
  /** Whether the lock and every other use of the file exclude each other. */
  readonly isMandatory: boolean;
}

const linux: FileRules = {
  ignoresCase: false,
  ignoresNormalization: false,
  forbiddenCharacters: /[/\0]/g,
  misreadCharacters: /^\.\.?$/g,
  pinsOpenFiles: false,
  syncNeedsWriteAccess: false,
  hasModes: true,
  // These come from some network and FUSE file systems, and from the shared folders of virtual machines.
  noDirectorySyncCodes: ["EINVAL", "ENOTSUP", "ENOSYS"],
  openLock: null,
};

const macOs: FileRules = {
  ...linux,
  ignoresCase: true,
  ignoresNormalization: true,
  // The flags are O_EXLOCK and O_NONBLOCK.
  openLock: { flags: 0x20 | 0x4, heldCode: "EAGAIN", isMandatory: false },
};

const windows: FileRules = {
  ignoresCase: true,
  ignoresNormalization: false,
  forbiddenCharacters: /[<>:"/\\|?*\p{Cc}]/gu,
  // The first letter of a device's name, a final dot or space, and the tilde of a short name such as ORDERS~1.
  misreadCharacters: /^(?=(?:con|prn|aux|nul|(?:com|lpt)[\d¹²³]) *(?:\.|$)).|[. ]$|(?<=^[^=]{1,6})~(?=\d)/gi,
  pinsOpenFiles: true,
  syncNeedsWriteAccess: true,
  hasModes: false,
  // No directory is open for writing (EPERM), and network drives refuse directories (EISDIR).
  noDirectorySyncCodes: [...linux.noDirectorySyncCodes, "EPERM", "EISDIR"],
  // The flag is libuv's UV_FS_O_EXLOCK, which shares the file with nobody.
  openLock: { flags: 0x1000_0000, heldCode: "EBUSY", isMandatory: true },
};

/** `platform` is a value of `process.platform`. Other Unix systems count as Linux. */
export function fileRulesOf(platform: string = process.platform): FileRules {
  if (platform === "win32") return windows;
  return platform === "darwin" ? macOs : linux;
}
