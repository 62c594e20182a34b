// Registers the handlers of SASL, ACLs and delegation tokens, and that of AlterReplicaLogDirs.
import { ApiKey } from "@blumfeld/core/protocol";
import type { BrokerParts } from "../parts.ts";
import { createSaslHandshakeHandler } from "./17-sasl-handshake.ts";
import { createDescribeAclsHandler } from "./29-describe-acls.ts";
import { createCreateAclsHandler } from "./30-create-acls.ts";
import { createDeleteAclsHandler } from "./31-delete-acls.ts";
import { createAlterReplicaLogDirsHandler } from "./34-alter-replica-log-dirs.ts";
import { createSaslAuthenticateHandler } from "./36-sasl-authenticate.ts";
import { createCreateDelegationTokenHandler } from "./38-create-delegation-token.ts";
import { createRenewDelegationTokenHandler } from "./39-renew-delegation-token.ts";
import { createExpireDelegationTokenHandler } from "./40-expire-delegation-token.ts";
import { createDescribeDelegationTokenHandler } from "./41-describe-delegation-token.ts";
import type { HandlerTable } from "./handler-table.ts";

export function registerSecurityHandlers(
  table: HandlerTable,
  parts: Pick<
    BrokerParts,
    | "authorizer"
    | "cluster"
    | "metadata"
    | "controllerChannel"
    | "logManager"
    | "partitions"
    | "healing"
    | "ownership"
    | "tieredStorage"
    | "timers"
  >,
): void {
  table.add(ApiKey.SaslHandshake, createSaslHandshakeHandler());
  table.add(ApiKey.DescribeAcls, createDescribeAclsHandler(parts));
  table.add(ApiKey.CreateAcls, createCreateAclsHandler(parts));
  table.add(ApiKey.DeleteAcls, createDeleteAclsHandler(parts));
  table.add(ApiKey.AlterReplicaLogDirs, createAlterReplicaLogDirsHandler(parts));
  table.add(ApiKey.SaslAuthenticate, createSaslAuthenticateHandler(parts));
  table.add(ApiKey.CreateDelegationToken, createCreateDelegationTokenHandler(parts));
  table.add(ApiKey.RenewDelegationToken, createRenewDelegationTokenHandler(parts));
  table.add(ApiKey.ExpireDelegationToken, createExpireDelegationTokenHandler(parts));
  table.add(ApiKey.DescribeDelegationToken, createDescribeDelegationTokenHandler(parts));
}
