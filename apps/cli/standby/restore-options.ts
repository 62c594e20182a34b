// The options that `blum restore` and `blum start --restore` share. This file loads nothing that a plain start does not need.
import { type Command, Option } from "commander";

export function withStore(command: Command): Command {
  return command
    .option("--passphrase-file <file>", "a file with the passphrase that encrypts the backup ($BLUM_BACKUP_PASSPHRASE)")
    .option("--s3-endpoint <url>", "the server of an s3:// place, if it is not Amazon's ($AWS_ENDPOINT_URL)")
    .option("--s3-region <region>", "the bucket's region ($AWS_REGION; default us-east-1)")
    .option("--s3-default-credentials", "use the AWS profile or the machine's role instead of $AWS_ACCESS_KEY_ID");
}

export function withRestore(command: Command): Command {
  return withStore(command)
    .option(
      "--at <time>",
      "the moment to restore, such as 2026-03-01T09:30:00Z (default: the last at which the topics existed)",
    )
    .option("--accept-loss", "restore what is left of a damaged or unfinished backup")
    .option("--verify", "check all of a large backup before the restore writes anything")
    .option("--secrets-key-file <file>", "where to restore the secrets' key for services that are started on their own")
    .option("--rehearsal", "the restored cluster changes nothing outside itself (default: if its original still runs)")
    .addOption(
      new Option("--take-over", "the restored cluster is the primary, even if its original seems to run").conflicts(
        "rehearsal",
      ),
    );
}
