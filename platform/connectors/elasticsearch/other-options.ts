// The options of Confluent's Elasticsearch sink and Aiven's OpenSearch sink that are not settings here.
import { otherOptions } from "@blumfeld/core/settings";
import { confluentOptions } from "../base/other-options.ts";

const direct = "remove it if the worker reaches the cluster directly, or let connection.url lead to a gateway";
const otherLogin = "use connection.username with connection.password, or connection.api.key";
const plainUpsert = "write.method=UPSERT changes the fields that the record has";
export const otherElasticsearchOptions = otherOptions({
  refused: {
    ...confluentOptions,
    "proxy.host": [direct],
    "kerberos.user.principal": [otherLogin],
    "kerberos.keytab.path": [otherLogin],
    "upsert.script": [plainUpsert],
    "payload.as.params": [plainUpsert, "false"],
  },
  withoutEffect: { "proxy.*": "it is for proxy.host, which is refused" },
});

const everyShard = "remove it, and the cluster chooses the shard by the document's id";
export const otherOpenSearchOptions = otherOptions({
  refused: {
    "aws.region": [otherLogin],
    "aws.access_key_id": [otherLogin],
    "aws.secret_access_key": [otherLogin],
    "routing.enabled": [everyShard, "false"],
    "routing.type": [everyShard, "none"],
    "data.streams.existing.index.template.name": ["create the index template in the cluster, and remove it"],
    "connection.trust.all.certificates": [
      "name the cluster's certificate in elastic.https.ssl.truststore.location",
      "false",
    ],
    "aws.sts.role.arn": [otherLogin],
    "aws.credentials.provider": [otherLogin],
    "behavior.on.large.message": ["remove it: a document that is too large for a request is never skipped", "fail"],
  },
  withoutEffect: {
    "aws.sts.*": "it is for aws.sts.role.arn, which is refused",
    "routing.*": "it is for routing.enabled=true, which is refused",
    "type.name": "OpenSearch has no types",
    "max.batch.payload.bytes": "a request that the cluster finds too large is sent again in halves",
  },
});
