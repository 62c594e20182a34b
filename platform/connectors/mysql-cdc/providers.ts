// What differs on the managed servers of Amazon, Google and Microsoft: no user may run SET GLOBAL, and the provider
// decides for how long the binlog is kept.
import { type DatabaseFinding, fine, lacking } from "../cdc/finding.ts";
import type { ServerConnection } from "./protocol/connection.ts";
import { ServerError } from "./protocol/errors.ts";

type Server = Pick<ServerConnection, "query">;

export interface Provider {
  /** Matches `name=value` of a variable that only this provider's servers have. */
  readonly sign: RegExp;
  /** Where the server's variables are set. */
  readonly settings: string;
  readonly enableLog: string;
  /** Whether even a user with RELOAD may be unable to lock the whole server. */
  readonly refusesServerLock?: boolean;
  /** Null if `seconds`, the server's own retention, applies. */
  keptLog(server: Server, seconds: number): Promise<DatabaseFinding | null>;
}

const pause = "a connector that was stopped needs a new snapshot";
const keptHoursMin = 24;

const providers: readonly Provider[] = [
  {
    sign: /^(basedir=\/rdsdbbin\/|aurora_version=)/,
    settings: "the parameter group",
    enableLog:
      "Turn on automated backups; for Aurora, set binlog_format=ROW in the cluster's parameter group and reboot",
    refusesServerLock: true,
    keptLog: keptLogOfRds,
  },
  {
    sign: /^(version=.*-google|cloudsql_)/,
    settings: "the instance's database flags",
    enableLog: "Turn on point-in-time recovery for the instance",
    keptLog: async (_, seconds) =>
      seconds > 0 ? null : fine("kept log", "the instance's retention of transaction logs applies"),
  },
  {
    sign: /^(version=.*-azure|aad_auth_only=)/,
    settings: "the server parameters",
    enableLog: "Connect to the primary of a Flexible Server, whose binlog is always on",
    async keptLog(_, seconds) {
      if (seconds > 0) return null;
      const nextStep = "Set binlog_expire_logs_seconds=604800 in the server parameters";
      return lacking("warning", "kept log", `Azure removes the log as soon as it can, so ${pause}`, { nextStep });
    },
  },
];

export async function providerOf(server: Server): Promise<Provider | null> {
  const variables = (await server.query("SHOW GLOBAL VARIABLES")).map((row) => row.join("="));
  return providers.find(({ sign }) => variables.some((variable) => sign.test(variable))) ?? null;
}

/** A procedure sends a second result, so the connection cannot be used afterwards. */
async function keptLogOfRds(server: Server): Promise<DatabaseFinding> {
  const sql = ["CALL mysql.rds_set_configuration('binlog retention hours', 168);"];
  try {
    const rows = await server.query("CALL mysql.rds_show_configuration");
    const hours = Number(rows.find(([name]) => name === "binlog retention hours")?.[1] ?? 0);
    const text = `RDS keeps the log for ${hours} hours`;
    return hours >= keptHoursMin
      ? fine("kept log", text)
      : lacking("warning", "kept log", `${text}, so ${pause}`, { sql });
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    const text = `by default RDS removes the log within minutes (Aurora within a day), and the setting cannot be read: ${error.message}`;
    return lacking("warning", "kept log", text, { sql });
  }
}
