import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * SecurityTools BOOTSTRAP COMMAND-CONFIG TOKEN-FILE: kafka-configs, kafka-acls and kafka-delegation-tokens as an administrator uses them. Leaves what
 * the clients then need: passwords for SCRAM, entries, and a delegation token whose id and HMAC it writes into the file.
 */
final class SecurityTools {
    private static final String CONFIGS = "org.apache.kafka.tools.ConfigCommand";
    private static final String ACLS = "org.apache.kafka.tools.AclCommand";
    private static final String TOKENS = "org.apache.kafka.tools.DelegationTokenCommand";
    private static final String USER = "alice";

    private final String bootstrap;
    private final String commandConfig;
    private final Path tokenFile;

    private SecurityTools(String[] args) {
        bootstrap = args[0];
        commandConfig = args[1];
        tokenFile = Path.of(args[2]);
    }

    public static void main(String[] args) throws Exception {
        SecurityTools tools = new SecurityTools(args);
        Checks.check("kafka-topics over SASL_SSL", tools::topic);
        Checks.check("kafka-configs, passwords for SCRAM", tools::passwords);
        Checks.check("kafka-configs, quotas", tools::quotas);
        Checks.check("kafka-acls", tools::acls);
        Checks.check("kafka-acls by kind of client", tools::convenience);
        Checks.check("kafka-delegation-tokens", tools::tokens);
        Checks.done();
        // Threads of tools that did not end must not keep the JVM.
        Runtime.getRuntime().halt(0);
    }

    private Tools.Output tool(String name, String... args) throws Exception {
        List<String> all = new ArrayList<>(List.of("--bootstrap-server", bootstrap, "--command-config", commandConfig));
        all.addAll(List.of(args));
        return Tools.run(name, all.toArray(String[]::new));
    }

    /** What is written is committed before the tool ends, and a moment later every broker knows it. */
    private void shown(String text, String name, String... args) throws Exception {
        Checks.until("\"" + text + "\"", 5000, () -> tool(name, args).ok().out().contains(text));
    }

    private void topic() throws Exception {
        tool("org.apache.kafka.tools.TopicCommand", "--create", "--topic", "secured", "--partitions", "1", "--replication-factor", "1").ok().has("Created topic secured");
    }

    private void passwords() throws Exception {
        String[] each = {"SCRAM-SHA-256=[iterations=4096,password=alice-secret]", "SCRAM-SHA-512=[password=alice-secret]"};
        for (String one : each) {
            tool(CONFIGS, "--alter", "--add-config", one, "--entity-type", "users", "--entity-name", USER).ok().has("Completed updating config for user " + USER);
        }
        tool(CONFIGS, "--alter", "--add-config", each[0] + "," + each[1], "--entity-type", "users", "--entity-name", USER).failed("cannot be altered twice");
        String[] describe = {"--describe", "--entity-type", "users", "--entity-name", USER};
        shown("SCRAM-SHA-512=iterations=4096", CONFIGS, describe);
        tool(CONFIGS, describe).ok().has("SCRAM-SHA-256=iterations=4096").hasNot("alice-secret");
        tool(CONFIGS, "--alter", "--add-config", "SCRAM-SHA-256=[iterations=1,password=x]", "--entity-type", "users", "--entity-name", USER).failed("terations");
        tool(CONFIGS, "--alter", "--add-config", "SCRAM-SHA-256=[password=x]", "--entity-type", "users", "--entity-name", "gone").ok();
        shown("SCRAM-SHA-256", CONFIGS, "--describe", "--entity-type", "users", "--entity-name", "gone");
        tool(CONFIGS, "--alter", "--delete-config", "SCRAM-SHA-256", "--entity-type", "users", "--entity-name", "gone").ok();
        Checks.until("no password", 5000, () -> !tool(CONFIGS, "--describe", "--entity-type", "users").ok().out().contains("gone"));
    }

    private void quotas() throws Exception {
        String[] ofUser = {"--entity-type", "users", "--entity-name", USER};
        tool(CONFIGS, with(ofUser, "--alter", "--add-config", "producer_byte_rate=50000000,consumer_byte_rate=60000000")).ok();
        shown("consumer_byte_rate=6.0E7", CONFIGS, with(ofUser, "--describe"));
        tool(CONFIGS, with(ofUser, "--alter", "--delete-config", "producer_byte_rate,consumer_byte_rate")).ok();
        Checks.until("no quota", 5000, () -> !tool(CONFIGS, with(ofUser, "--describe")).ok().out().contains("byte_rate"));
        String[] ofClients = {"--entity-type", "users", "--entity-default", "--entity-type", "clients", "--entity-name", "reporter"};
        tool(CONFIGS, with(ofClients, "--alter", "--add-config", "request_percentage=150")).ok();
        shown("request_percentage=150.0", CONFIGS, with(ofClients, "--describe"));
        tool(CONFIGS, with(ofClients, "--alter", "--delete-config", "request_percentage")).ok();
    }

    private void acls() throws Exception {
        String principal = "User:" + USER;
        tool(ACLS, "--add", "--allow-principal", principal, "--operation", "All", "--topic", "secured").ok().has("Adding ACLs for resource");
        tool(ACLS, "--add", "--allow-principal", principal, "--allow-principal", "User:CN=client", "--operation", "Read", "--group", "*").ok();
        tool(ACLS, "--add", "--allow-principal", "User:CN=client", "--allow-principal", "User:ANONYMOUS", "--operation", "All", "--topic", "sec", "--resource-pattern-type", "prefixed").ok();
        shown("patternType=PREFIXED", ACLS, "--list");
        tool(ACLS, "--list", "--topic", "secured").ok().has("name=secured, patternType=LITERAL").has("principal=" + principal).hasNot("GROUP");
        tool(ACLS, "--list", "--topic", "secured", "--resource-pattern-type", "match").ok().has("PREFIXED").has("LITERAL");
        tool(ACLS, "--add", "--deny-principal", "User:mallory", "--deny-host", "10.0.0.1", "--operation", "Write", "--topic", "secured").ok();
        shown("permissionType=DENY", ACLS, "--list", "--principal", "User:mallory");
        tool(ACLS, "--remove", "--force", "--deny-principal", "User:mallory", "--deny-host", "10.0.0.1", "--operation", "Write", "--topic", "secured").ok();
        Checks.until("no entry", 5000, () -> !tool(ACLS, "--list").ok().out().contains("mallory"));
    }

    private void convenience() throws Exception {
        tool(ACLS, "--add", "--allow-principal", "User:carol", "--producer", "--idempotent", "--transactional-id", "tx", "--topic", "orders").ok()
            .has("operation=IDEMPOTENT_WRITE").has("TRANSACTIONAL_ID").has("operation=CREATE");
        tool(ACLS, "--add", "--allow-principal", "User:carol", "--consumer", "--topic", "orders", "--group", "billing").ok().has("GROUP").has("operation=READ");
        shown("billing", ACLS, "--list", "--principal", "User:carol");
        tool(ACLS, "--remove", "--force", "--topic", "orders").ok();
        tool(ACLS, "--remove", "--force", "--group", "billing").ok();
    }

    private void tokens() throws Exception {
        // Two tokens: one of somebody else for the clients, and one of one's own, which may be renewed and ended.
        String[] given = token(tool(TOKENS, "--create", "--max-life-time-period", "-1", "--owner-principal", "User:" + USER, "--renewer-principal", "User:carol").ok().has("User:" + USER));
        shown(given[0], TOKENS, "--describe", "--owner-principal", "User:" + USER);
        String[] own = token(tool(TOKENS, "--create", "--max-life-time-period", "3600000").ok());
        String[] describeOwn = {"--describe", "--owner-principal", "User:admin"};
        shown(own[0], TOKENS, describeOwn);
        tool(TOKENS, "--renew", "--renew-time-period", "60000", "--hmac", own[1]).ok();
        tool(TOKENS, "--renew", "--renew-time-period", "60000", "--hmac", given[1]).failed("DelegationTokenOwnerMismatch");
        tool(TOKENS, "--expire", "--expiry-time-period", "-1", "--hmac", own[1]).ok();
        Checks.until("the token has ended", 5000, () -> !tool(TOKENS, describeOwn).ok().out().contains(own[0]));
        Files.writeString(tokenFile, given[0] + " " + given[1]);
    }

    /** Id and HMAC, from the row of the table that the tool prints. */
    private static String[] token(Tools.Output output) {
        Matcher row = Pattern.compile("(?m)^([A-Za-z0-9_-]{22})\\s+(\\S{40,})\\s").matcher(output.out());
        Checks.that(row.find(), "no token in: " + output.out());
        return new String[] {row.group(1), row.group(2)};
    }

    private static String[] with(String[] first, String... more) {
        List<String> all = new ArrayList<>(List.of(first));
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }
}
