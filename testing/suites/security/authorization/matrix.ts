// The authorization matrix: every principal of a plan (plans.ts) sends every request of requests/ to a broker that nothing else uses, and the answers are
// recorded. Never judges the answers: the caller compares them with another broker's or with Apache Kafka's.
import { ApiKey, apiOf, ErrorCode } from "@blumfeld/core/protocol";
import { plainLoginModule, plainToken } from "@blumfeld/core/security";
import { plainLogins } from "../../../support/plain-logins.ts";
import { ConnectionEnded, WireConnection } from "../../../support/wire/index.ts";
import { answerLine, type NameOf } from "./answer.ts";
import type { MatrixPlan } from "./plans.ts";
import { type MatrixPrincipal, superUser } from "./principals.ts";
import { clusterRequests, createTokenRequests } from "./requests/cluster.ts";
import { dataRequests } from "./requests/data.ts";
import { groupRequests } from "./requests/groups.ts";
import type { MatrixRequest } from "./requests/request.ts";
import { autoCreateRequests, topicRequests } from "./requests/topics.ts";
import { transactionRequests } from "./requests/transactions.ts";
import { autoTopicPrefix } from "./resources.ts";
import { MatrixState } from "./state.ts";

const matrixRequests: readonly MatrixRequest[] = [
  ...dataRequests,
  ...topicRequests,
  ...groupRequests,
  ...transactionRequests,
  ...clusterRequests,
  ...createTokenRequests,
  ...autoCreateRequests,
];

/** The answers of all principals to one request, in the principals' order. */
export interface MatrixRow {
  readonly name: string;
  readonly answers: readonly string[];
}

const administrator = "admin";
const secretOf = (name: string): string => `${name}-secret`;
const answerMsMax = 30_000;
const sessionTimeoutMs = 1_700_000;
const groupProtocols = ["consumer", "share", "streams"];

/** The settings that a broker needs for the authorization matrix, besides listeners and directories. */
export function matrixProperties({ principals, properties }: MatrixPlan): Record<string, string> {
  const users = [administrator, ...principals.map(({ name }) => name)];
  const passwords = users.map((name) => `user_${name}="${secretOf(name)}"`).join(" ");
  const itself = `username="${administrator}" password="${secretOf(administrator)}"`;
  return {
    ...plainLogins(`${plainLoginModule} required ${itself} ${passwords};`),
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    // The controller's listener requires no login, so its connections are ANONYMOUS.
    "super.users": `User:${administrator};User:${superUser};User:ANONYMOUS`,
    "delegation.token.secret.key": "matrix",
    "offsets.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
    "group.streams.initial.rebalance.delay.ms": "0",
    ...Object.fromEntries(
      groupProtocols.flatMap((protocol) => [
        [`group.${protocol}.max.session.timeout.ms`, `${sessionTimeoutMs}`],
        [`group.${protocol}.session.timeout.ms`, `${sessionTimeoutMs}`],
      ]),
    ),
    ...properties,
  };
}

async function logIn(port: number, name: string, address?: string): Promise<WireConnection> {
  const connection = await WireConnection.open(port, "127.0.0.1", address);
  await connection.ask(ApiKey.SaslHandshake, 1, { mechanism: "PLAIN" }, answerMsMax);
  const authBytes = plainToken(name, secretOf(name));
  const { errorCode } = await connection.ask(ApiKey.SaslAuthenticate, 2, { authBytes }, answerMsMax);
  if (errorCode !== ErrorCode.NONE) throw new Error(`${name} cannot log in: error ${errorCode}`);
  return connection;
}

/** Sends a principal's requests. Opens a new connection if the broker has closed the last. */
class Asker {
  private readonly port: number;
  readonly principal: MatrixPrincipal;
  readonly index: number;
  private connection: WireConnection | null = null;

  constructor(port: number, principal: MatrixPrincipal, index: number) {
    this.port = port;
    this.principal = principal;
    this.index = index;
  }

  async ask(row: MatrixRequest, state: MatrixState): Promise<string> {
    const { address, name } = this.principal;
    if (this.connection === null || this.connection.isEnded) this.connection = await logIn(this.port, name, address);
    const message = row.message({ state, principal: name, index: this.index });
    const nameOf: NameOf = (written) => {
      if (written === autoTopicPrefix + name) return autoTopicPrefix;
      return written === name ? "oneself" : state.withNames(written);
    };
    try {
      if (row.isSilent !== true) {
        const answer = await this.connection.ask(row.key, versionOf(row), message, answerMsMax);
        return answerLine(answer, { nameOf, isOnlyErrors: row.isOnlyErrors === true });
      }
      this.connection.send(row.key, versionOf(row), message);
      await this.connection.ask(ApiKey.ApiVersions, 0, {}, answerMsMax);
      return "open";
    } catch (error) {
      if (error instanceof ConnectionEnded) return "closed";
      throw new Error(`${rowName(row)}, ${name}: ${error instanceof Error ? error.message : error}`);
    }
  }

  close(): void {
    this.connection?.destroy();
  }
}

function versionOf({ key, version }: MatrixRequest): number {
  return version ?? apiOf(key).latestStableVersion;
}

function rowName(row: MatrixRequest): string {
  return `${apiOf(row.key).name} ${versionOf(row)}${row.about === "" ? "" : ` ${row.about}`}`;
}

/**
 * Lets every principal of the plan send every request, and resolves with the answers. `port`: that of a broker that was started with the plan's
 * `matrixProperties`.
 */
export async function runMatrix(
  port: number,
  plan: MatrixPlan,
  requests: readonly MatrixRequest[] = matrixRequests,
  onRow: (row: MatrixRow) => void = () => {},
): Promise<MatrixRow[]> {
  const admin = await logIn(port, administrator);
  const askers = plan.principals.map((principal, index) => new Asker(port, principal, index));
  const rows: MatrixRow[] = [];
  try {
    const state = await MatrixState.prepare(admin, plan);
    for (const row of requests) {
      let answers: string[] = [];
      if (row.restore === undefined && row.isAlone !== true)
        answers = await Promise.all(askers.map((asker) => asker.ask(row, state)));
      else {
        for (const asker of askers) {
          answers.push(await asker.ask(row, state));
          await row.restore?.({ state, principal: asker.principal.name, index: asker.index });
        }
      }
      rows.push({ name: rowName(row), answers });
      onRow(rows.at(-1)!);
    }
    return rows;
  } finally {
    for (const asker of askers) asker.close();
    admin.destroy();
  }
}
