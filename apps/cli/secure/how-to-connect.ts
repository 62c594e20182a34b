// The text with which `blum start --secure` explains the users and how clients log in.
import { hintWord } from "@blumfeld/host/system";

/** The broker's super user, which may do everything. */
export const adminName = "admin";
/** The user for programs. It may use topics, groups and transactions, but not administer the cluster. */
export const appName = "app";

/** Returns the text that `blum start --secure` prints. `path`: the folder with the clients' files, in the form in which the user should see it. */
export function howToConnect(path: string): string {
  return `log in as ${appName} (topics, groups and transactions) or as ${adminName} (everything), with the files in ${path}:
  blum        blum topic list --command-config ${hintWord(`${path}/${adminName}.properties`)}
  Java        the properties of ${path}/${appName}.properties; tools: --command-config, --consumer.config
  librdkafka  kcat -F ${hintWord(`${path}/${appName}.librdkafka`)} -L
  Node        new Producer(producerOptionsFromProperties(readFileSync(${JSON.stringify(`${path}/${appName}.properties`)}, "utf8")).options)
  browser     the user and the password that stand in ${path}/${adminName}.properties
`;
}

/**
 * A file in the folder of `--secure`. Folders of earlier releases lack it, because their readers open the lake's files
 * directly, and would not trust the catalog's certificate for that.
 */
export const servedFilesMarker = "serve-lake-files";
